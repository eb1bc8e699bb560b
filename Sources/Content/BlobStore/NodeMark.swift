// Marks the store of a node in an inherited user namespace, where builds have the same IDs and so may share the store.
import Linux
import SystemPackage

/// The mark makes builds unpack layers as nodes do. Without it, a build in such a namespace silently omits a base's
/// device files, and a node must not treat such a layer as complete.
enum NodeMark {
    private static let fileName = "of-node"

    static func apply(to root: FilePath, work: WorkArea) throws {
        guard UserNamespace.current?.isInherited == true else { return }
        let path = root.appending(fileName)
        guard Disk.status(path) == nil else { return UserNamespace.noteNode() }
        guard UserNamespace.holdsNode else { return }
        guard !StoreIDMap.hasFilesWithOwners(root) else {
            throw HostProblem(
                cause: "the store \(root) was filled by builds in a user namespace, whose layers may lack device files",
                cure: "remove it, or give the node another `store`")
        }
        try AtomicFile.write([], to: path, draft: work.temporaryPath("record"), durability: .contentAndName)
    }
}
