// Files that ADD fetches from the web: each once in a build, for the name of its step and for the step itself.
package import BlobStore
package import Digests
package import Linux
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

/// Only the client fetches: a node that did would expose its loopback, its network and its cloud's metadata to callers.
/// A file that the store has from an earlier build is used only after its server has confirmed it.
package final class RemoteFiles: Sendable {
    /// Gives the secret with an id, or nil.
    package typealias Secrets = (_ id: String) async throws -> [UInt8]?

    /// An address may be asked for with a checksum here and without one there: other redirects are followed then.
    private struct Key: Hashable, Sendable {
        let url: String
        let checksum: BlobDigest?
        /// The images of a project may have different secrets.
        let authorization: String?
    }

    /// `isVerified`: this build has downloaded or hashed the bytes.
    private typealias Download = (file: FetchedFile, isVerified: Bool)

    private let store: Store
    private let threads: BlockingThreads
    private let source: HTTPSource
    private let flights = SingleFlight<Key>()
    private let known = Mutex<[Key: Download]>([:])
    private let directories = Mutex<[FilePath]>([])
    private let isCacheIgnored = Atomic(false)

    package init(store: Store, sharing client: RegistryClient, threads: BlockingThreads) {
        self.threads = threads
        self.store = store
        source = HTTPSource(sharing: client)
    }

    /// The ids of the secrets that may log in to the server of `url`.
    package static func secretIDs(of url: String) -> [String] { DownloadLogin.secretIDs(of: url) }

    private static func authorization(for url: String, _ secrets: Secrets) async throws -> String? {
        for id in secretIDs(of: url) {
            // buildx gives an empty secret for a variable that is not set.
            if let secret = try await secrets(id), !secret.isEmpty { return DownloadLogin.authorization(id, secret) }
        }
        return nil
    }

    /// Names the URL's content, and reads no file that the store has.
    package func digest(of url: String, secrets: Secrets) async throws -> BlobDigest {
        let key = Key(url: url, checksum: nil, authorization: try await Self.authorization(for: url, secrets))
        return try await flights.run(key) { try await download(key).file.digest }
    }

    /// The file has the bytes of its digest. A damaged one of the store is downloaded again.
    package func file(_ url: String, checksum: BlobDigest?, secrets: Secrets) async throws -> FetchedFile {
        let key = Key(url: url, checksum: checksum, authorization: try await Self.authorization(for: url, secrets))
        return try await flights.run(key) {
            let (first, isVerified) = try await download(key)
            let isIntact = try await threads.run {
                isVerified || StoredDownload.isIntact(first.folder.appending(first.name), digest: first.digest)
            }
            let file = isIntact ? first : try await fetch(key, usesStore: false).file
            // The step's key has the first digest.
            guard file.digest == first.digest else {
                throw BuildingError("the file \(file.name) changed on its server during the build: build again")
            }
            known.withLock { $0[key] = (file, true) }
            return file
        }
    }

    private func download(_ key: Key) async throws -> Download {
        if let download = known.withLock({ $0[key] }) { return download }
        let download = try await fetch(key, usesStore: !isCacheIgnored.load(ordering: .relaxed))
        known.withLock { $0[key] = download }
        return download
    }

    /// From now on files are downloaded, whatever the store has.
    package func ignoreCache() { isCacheIgnored.store(true, ordering: .relaxed) }

    /// An empty one in the process's work area.
    package func makeDirectory() throws -> FilePath {
        let directory = store.work.temporaryPath("remote")
        try HostDirectory.make(directory)
        directories.withLock { $0.append(directory) }
        return directory
    }

    /// For a process that outlives the build. Blocks.
    package func removeAll() {
        for directory in directories.withLock({ exchange(&$0, with: []) }) { HostDirectory.removeTree(directory) }
    }

    private func fetch(_ key: Key, usesStore: Bool) async throws -> Download {
        let folder = try makeDirectory()
        do {
            let draft = folder.appending("file")
            // Each login has a copy of its own: a server may give them different files under one ETag.
            let stored = StoredDownload(of: key.url + (key.authorization.map { "\0" + $0 } ?? ""), in: store)
            let earlier = store.work.temporaryPath("remote")
            defer { HostDirectory.removeTree(earlier) }
            var known =
                usesStore ? stored.take(as: earlier).flatMap { HTTPSource.File($0, $1, notes: $2) } : nil
            if let checksum = key.checksum, checksum != known?.digest { known = nil }
            let fetched = try await source.fetch(
                key.url, into: draft, checksum: key.checksum, known: known, authorization: key.authorization)
            if fetched == known { try HostDirectory.rename(earlier, to: draft) }
            let named = folder.appending(fetched.name)
            try HostDirectory.rename(draft, to: named)
            try HostDirectory.setMode(named, FetchedFile.mode)
            // As BuildKit: the server's time, or none, so that the same file is the same in every build.
            let modified = CheckoutTimes.past(fetched.lastModified ?? 0, now: CheckoutTimes.now)
            try HostDirectory.setTime(named, modified)
            if fetched != known {
                if let notes = fetched.notes {
                    try? stored.keep(named, digest: fetched.digest, notes: notes)
                } else {
                    stored.remove()
                }
            }
            let file = FetchedFile(folder: folder, name: fetched.name, digest: fetched.digest, modified: modified)
            return (file, isVerified: fetched != known)
        } catch {
            HostDirectory.removeTree(folder)
            throw error
        }
    }
}

extension HTTPSource.File {
    /// What the store keeps beside the bytes; nil for a file that is not kept.
    fileprivate var notes: [String]? {
        validator.map { [name, lastModified.map { String($0) } ?? "", $0.tag, $0.stamp] }
    }

    fileprivate init?(_ digest: BlobDigest, _ size: Int64, notes: [String]) {
        guard notes.count == 4 else { return nil }
        let validator = DownloadValidator(tag: notes[2], stamp: notes[3])
        self.init(digest: digest, size: size, lastModified: Int64(notes[1]), name: notes[0], validator: validator)
    }
}
