// Directories that outlive steps: `RUN --mount=type=cache`.
package import Digests
import Glibc
package import Linux
package import Stages
import SystemPackage

// Safety: names are passed to system calls for the length of the call only.

/// The cache directories below one folder of this host.
package struct CacheMounts: Sendable {
    package struct Request: Sendable {
        /// Any text; build class and the like belong in it, so that strangers do not meet in one cache.
        package var id: String
        package var sharing: CacheMountSharing
        /// Owner and mode of a directory that is made now.
        package var owner: FileOwner
        package var mode: UInt32
        /// Path below the cache's directory that is mounted in its place; empty for the directory itself.
        package var source: String
        /// What a directory that is made now begins with, its owner and mode included. Its identity belongs in `id`.
        package var seed: RootDirectory?

        package init(
            id: String, sharing: CacheMountSharing = .shared, owner: FileOwner = .root, mode: UInt32 = 0o755,
            source: String = ""
        ) {
            self.id = id
            self.sharing = sharing
            self.owner = owner
            self.mode = mode
            self.source = source
        }

        /// Names its directory: an id is never a path (CVE-2024-9675).
        package var directory: BlobDigest { BlobDigest(of: Array(id.utf8)) }
    }

    /// A directory in use: free again when the last reference goes.
    package final class Lease: Sendable {
        fileprivate let lock: Flock
        let directory: Handle

        fileprivate init(lock: Flock, directory: Handle) {
            self.lock = lock
            self.directory = directory
        }

        // Tells eviction that the cache was in use until now, and must be measured again.
        deinit { _ = futimens(lock.file.rawValue, nil) }

        /// Lets the next user in before the last reference goes; the directory itself can still be used.
        package func end() { lock.release() }
    }

    private let root: RootDirectory

    /// `path` is an existing directory that only weft uses.
    package init(path: String) throws { root = try RootDirectory(path: path) }

    /// Never waits. Nil while the directory is locked against this use, and when it neither exists nor is to be created.
    package func lease(_ name: String, exclusive: Bool, creating request: Request? = nil) throws -> Lease? {
        guard let lock = try lock(name, exclusive: exclusive) else { return nil }
        let file = try FileName(name)
        if let request { try make(file, request, number: lock.file.rawValue) }
        guard try Kernel.status(file, at: root.handle) != nil else { return nil }
        // Its last use, for those who clean.
        _ = futimens(lock.file.rawValue, nil)
        let directory = try Kernel.openDirectory(file, at: root.handle)
        return Lease(lock: lock, directory: directory)
    }

    /// Nil while another kind of use holds it: a shared user waits for an exclusive one, too.
    private func lock(_ key: String, exclusive: Bool) throws -> Flock? {
        do {
            while true {
                let lock = try Flock(FilePath(key + ".lock"), at: root.handle.descriptor)
                guard try lock.take(exclusive ? .exclusive : .shared) else { return nil }
                // Eviction removes the file together with its cache.
                var status = stat()
                if unsafe fstat(lock.file.rawValue, &status) != 0 || status.st_nlink > 0 { return lock }
            }
        } catch { throw SystemError(call: "lock", path: key, code: error.rawValue) }
    }

    /// Makes the directory under another name first: nobody sees it with the wrong owner. `number` tells users in this
    /// process apart.
    private func make(_ key: FileName, _ request: Request, number: CInt) throws {
        if try Kernel.status(key, at: root.handle) == nil {
            let draft = try FileName("\(Self.draftPrefix)-\(getpid())-\(number)-\(key.text)")
            try Kernel.removeTree(draft, at: root.handle)
            try Kernel.makeDirectory(draft, at: root.handle, mode: 0o700)
            try fill(try Kernel.openDirectory(draft, at: root.handle), request)
            // Another user of a shared cache may have been faster, and be in it already.
            if try !Kernel.renameNew(draft, key, at: root.handle) { try Kernel.removeTree(draft, at: root.handle) }
        }
    }

    private static let draftPrefix = "draft"

    /// Removes what killed processes left half made below `path`, which need not exist. Whoever makes a cache holds its
    /// lock: a draft of one whose lock is free is nobody's.
    package static func removeDrafts(in path: String) throws {
        guard try Kernel.status(try FileName(path), at: Kernel.workingDirectory) != nil else { return }
        let caches = try CacheMounts(path: path)
        for name in try Kernel.names(in: caches.root.handle) {
            let parts = name.text.split(separator: "-", maxSplits: 3)
            guard parts.count == 4, parts[0] == draftPrefix,
                let lock = try caches.lock(String(parts[3]), exclusive: true)
            else { continue }
            defer { withExtendedLifetime(lock) {} }
            try Kernel.removeTree(name, at: caches.root.handle)
        }
    }

    private func fill(_ made: Handle, _ request: Request) throws {
        var owner = request.owner
        var mode = request.mode & 0o7777
        if let seed = request.seed {
            let source = CopySource(root: seed, origin: .image, patterns: ["/"])
            try FileCopier.copy(CopyRequest(sources: [source], destination: "/"), into: RootDirectory(handle: made))
            let status = try Kernel.status(of: seed.handle)
            owner = FileOwner(uid: status.owner, gid: status.group)
            mode = status.permissions
        }
        try Kernel.chown("", at: made, owner)
        try Kernel.changeMode(of: made, mode, request.id)
    }

    /// Opens what `request` mounts of a cache. The path is resolved inside the cache, since a step may have put a link
    /// there (CVE-2024-23651).
    package static func source(of request: Request, in cache: RootDirectory) throws -> Handle {
        guard let opened = try cache.openIfPresent(try FileName("/" + request.source), flags: O_RDONLY | O_DIRECTORY)
        else {
            throw SandboxError.missing("the cache mount's source=\(request.source) is not a directory in the cache")
        }
        return opened
    }
}
