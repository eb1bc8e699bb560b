// Records the subordinate IDs that own the files of a rootless store.
import Glibc
import Linux
import SystemPackage

/// The record keeps a store from being used with other IDs. Under another map the same files have other owners, and for
/// root its opaque directories hide nothing: either would give wrong images. A store that belongs to root has no
/// record.
struct StoreIDMap: Equatable {
    private static let fileName = "id-map"
    private static let header = "weft id-map 1"
    private static let bytesMax = 16 << 10

    /// `IDMap.words` of each.
    let users: [String]
    let groups: [String]

    init(users: [String], groups: [String]) {
        self.users = users
        self.groups = groups
    }

    /// Containers get another range at each start, and their volumes are ID-mapped to it. A single range follows from its
    /// root, who must own the store, so its place on the host is left out.
    private init(_ namespace: UserNamespace) {
        func words(_ map: IDMap) -> [String] {
            namespace.isInherited && map.extents.count == 1 ? ["0", "0", "\(map.count)"] : map.words
        }
        self.init(users: words(namespace.users), groups: words(namespace.groups))
    }

    init?(text: String) {
        let lines = text.split(separator: "\n").map { $0.split(separator: " ").map(String.init) }
        guard text.hasPrefix(Self.header + "\n"), lines.count == 3, lines[1].first == "uid", lines[2].first == "gid",
            lines.dropFirst().allSatisfy({ $0.count > 1 && $0.count % 3 == 1 })
        else { return nil }
        self.init(users: Array(lines[1].dropFirst()), groups: Array(lines[2].dropFirst()))
    }

    var text: String { "\(Self.header)\nuid \(users.joined(separator: " "))\ngid \(groups.joined(separator: " "))\n" }

    /// Whether every ID of `older` means the same here: ranges were appended, or the last one has grown.
    func extends(_ older: StoreIDMap) -> Bool {
        [(users, older.users), (groups, older.groups)].allSatisfy { new, old in
            guard new.count >= old.count, new.starts(with: old.dropLast()),
                let before = old.last.flatMap({ UInt32($0) }), let now = UInt32(new[old.count - 1])
            else { return false }
            return now >= before
        }
    }

    static func isRecorded(in root: FilePath) -> Bool { Disk.status(root.appending(fileName)) != nil }

    /// Throws unless this process sees the store's files with the owners that they were given. Gives the record that is to
    /// be written, if any. A process that is neither root nor rootless unpacks and mounts nothing, and may use any store.
    static func check(_ root: FilePath) throws -> StoreIDMap? {
        guard geteuid() == 0 else { return nil }
        let path = root.appending(fileName)
        let own = UserNamespace.current.map { StoreIDMap($0) }
        // Before the record is read: another process writes it before its first layer.
        let isUsed = own != nil && !isRecorded(in: root) && hasFilesWithOwners(root)
        let text = try Disk.read(path, atMost: bytesMax).map { String(decoding: $0, as: UTF8.self) }
        let elsewhere = "choose another store with --backend-storage-path"
        let isInherited = UserNamespace.current?.isInherited == true
        switch (own, text) {
        case (nil, nil): return nil
        case (let own?, nil):
            guard isUsed else { return own }
            guard isInherited else {
                throw HostProblem(cause: "the store \(root) has layers of builds by root", cure: elsewhere)
            }
            throw HostProblem(
                cause: "weft runs as root of a user namespace, where the layers of the store \(root) would give wrong "
                    + "images: the host's root or a weft before 0.4.0 stored them",
                cure: "remove the store, or \(elsewhere)")
        case (nil, _?):
            throw HostProblem(
                cause: "the store \(root) belongs to rootless builds",
                cure: "run weft as its owner or in its user namespace, or \(elsewhere)")
        case (let own?, let text?):
            if let recorded = StoreIDMap(text: text), own.extends(recorded) { return own == recorded ? nil : own }
            let source = isInherited ? "this user namespace has" : "/etc/subuid and /etc/subgid give"
            throw HostProblem(
                cause: "the store \(root) was filled under other subordinate IDs than \(source) now (see \(path))",
                cure: "restore those ranges, remove the store as root, or \(elsewhere)")
        }
    }

    func write(in root: FilePath, work: WorkArea) throws {
        // Before the first layer: without it, or with an empty one, the store is refused.
        try AtomicFile.write(
            Array(text.utf8), to: root.appending(Self.fileName), draft: work.temporaryPath("record"),
            durability: .contentAndName)
    }

    static func hasFilesWithOwners(_ root: FilePath) -> Bool {
        Disk.entries(of: root.appending("layers")).contains { Disk.isDirectory($0.appending(LayerDirectory.filesName)) }
            || !Disk.entries(of: root.appending("caches")).isEmpty
    }
}
