// Files that ADD fetches from the web: each once in a build, for the name of its step and for the step itself.
package import BlobStore
package import Digests
package import Registry
import Stages
import Synchronization
package import SystemPackage
import Tasks

/// A file of the web on this disk.
package struct FetchedFile: Sendable {
    /// Holds nothing else.
    package let folder: FilePath
    package let name: String
    package let digest: BlobDigest
    /// Unix seconds.
    package let modified: Int64

    package init(folder: FilePath, name: String, digest: BlobDigest, modified: Int64) {
        self.folder = folder
        self.name = name
        self.digest = digest
        self.modified = modified
    }

    /// As BuildKit gives it.
    package static let mode: CInterop.Mode = 0o600
}

/// Only who asked for the build fetches: a node that did would show strangers its loopback, its network and the metadata of its
/// cloud. What was fetched lies in the process's work area until its end.
package final class RemoteFiles: Sendable {
    /// An address may be asked for with a checksum here and without one there: other redirects are followed then.
    private struct Key: Hashable, Sendable {
        let url: String
        let checksum: BlobDigest?
    }

    private let store: Store
    private let source: HTTPSource
    private let flights = KeyedFlights<Key>()
    private let known = Mutex<[Key: FetchedFile]>([:])
    private let directories = Mutex<[FilePath]>([])

    package init(store: Store, sharing client: RegistryClient) {
        self.store = store
        source = HTTPSource(sharing: client)
    }

    package func file(_ url: String, checksum: BlobDigest?) async throws -> FetchedFile {
        let key = Key(url: url, checksum: checksum)
        return try await flights.run(key) {
            if let file = known.withLock({ $0[key] }) { return file }
            let file = try await fetch(key)
            known.withLock { $0[key] = file }
            return file
        }
    }

    /// An empty one in the process's work area.
    package func makeDirectory() throws -> FilePath {
        let directory = store.work.temporaryPath("remote")
        try HostFolder.make(directory)
        directories.withLock { $0.append(directory) }
        return directory
    }

    /// For a process that outlives the build. Blocks.
    package func removeAll() {
        for directory in directories.withLock({ exchange(&$0, with: []) }) { HostFolder.removeTree(directory) }
    }

    private func fetch(_ key: Key) async throws -> FetchedFile {
        let folder = try makeDirectory()
        do {
            let draft = folder.appending("file")
            let fetched = try await source.fetch(key.url, into: draft, checksum: key.checksum)
            let named = folder.appending(fetched.name)
            try HostFolder.rename(draft, to: named)
            try HostFolder.setMode(named, FetchedFile.mode)
            // As BuildKit: the server's time, or none, so that the same file is the same in every build.
            let modified = CheckoutTimes.past(fetched.lastModified ?? 0, now: CheckoutTimes.now)
            try HostFolder.setTime(named, modified)
            return FetchedFile(folder: folder, name: fetched.name, digest: fetched.digest, modified: modified)
        } catch {
            HostFolder.removeTree(folder)
            throw error
        }
    }
}
