// Removes what a base image has at a Stapel mount point.
import Linux

extension RootDirectory {
    /// A directory stays, with its owner and mode; anything else is removed. Links are followed inside the root, as the
    /// mount follows them.
    package func removeContent(at path: String) throws {
        let location = try locate(try FileName(path))
        guard location.exists else { return }
        guard !location.parts.isEmpty else {
            throw SandboxError.request("cannot mount at \(path): it is the root of the image")
        }
        let time = try DirectoryTime(of: location.deepest)
        let names = try location.leaf.map { [$0] } ?? Kernel.names(in: location.deepest)
        for name in names { try Kernel.removeTree(name, at: location.deepest) }
        if !names.isEmpty { try time.settle(with: .fixed) }
    }
}
