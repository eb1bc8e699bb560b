// Implements the ledger of a single host.
package import Digests
import Glibc
import Linux
package import SystemPackage

// Safety: paths are passed to system calls for the length of the call only.

/// The ledger keeps one small file per digest. A change is made under flock, replaces the file atomically, and is
/// synced before the caller hears of it.
package struct FileLedger: Ledger {
    private let folder: FilePath

    /// Bytes of one digest's file.
    private static let fileBytesMax = 16 << 20
    /// Bytes of its records: the rest is for their header lines.
    private static let recordsBytesMax = 15 << 20
    /// Between two tries to get a file's lock, which is held for milliseconds.
    private static let lockInterval = Duration.milliseconds(5)

    /// `root` is the store's folder; `repo` whose record it is.
    package init(root: FilePath, repo: RepoID) throws {
        let top = root.appending("publications")
        folder = top.appending(repo.text)
        for path in [top, folder] {
            guard unsafe mkdir(path.string, 0o700) == 0 || errno == EEXIST else {
                throw failed("create the ledger directory \(path)", Errno(rawValue: errno))
            }
        }
    }

    package func publications(of digest: StageDigest) async throws -> PublicationList {
        try read(digest).list
    }

    package func propose(
        _ publication: Publication, on version: PublicationList.Version
    ) async throws -> Proposed {
        // The record is encoded first, so that this ledger refuses the same records as all others.
        _ = try publication.text()
        return try await locked(publication.id.digest) {
            var record = try read(publication.id.digest)
            guard record.list.version == version else { return .lost(record.list) }
            if let index = record.publications.firstIndex(where: { $0.id == publication.id }) {
                guard publication.bringsBack(record.publications[index]) else { return .lost(record.list) }
                record.publications[index].state = publication.state
                try write(record, publication.id.digest)
                return .won
            }
            // A parent's file is not locked: one that is rejected from now on is rejected after its child was recorded.
            for parent in publication.parents {
                let found = try read(parent.id.digest).list.find(parent.id)
                guard found?.manifest == parent.manifest, found?.state.isUsable == true else {
                    return .parentChanged(parent.id)
                }
            }
            record.publications.append(publication)
            try record.trim(toBytes: Self.recordsBytesMax)
            try write(record, publication.id.digest)
            return .won
        }
    }

    @discardableResult
    package func mark(
        _ publication: Publication, as state: Publication.State
    ) async throws -> Publication.State {
        try await locked(publication.id.digest) {
            var record = try read(publication.id.digest)
            guard let index = record.publications.firstIndex(where: { $0.id == publication.id }) else {
                throw LedgerError.noSuchPublication(publication.id)
            }
            let next = publication.state.marked(state, from: record.publications[index].state)
            guard next != record.publications[index].state else { return next }
            record.publications[index].state = next
            try write(record, publication.id.digest)
            return next
        }
    }

    private func path(_ digest: StageDigest) -> FilePath { folder.appending(digest.hex) }

    private func failed(_ what: String, _ error: Errno) -> LedgerError { .unavailable("can't \(what): \(error)") }

    private func locked<Value>(_ digest: StageDigest, _ body: () throws -> Value) async throws -> Value {
        let lock: Flock
        do {
            lock = try Flock(folder.appending(digest.hex + ".lock"))
            while try !lock.take() { try await Task.sleep(for: Self.lockInterval) }
        } catch let error as Errno {
            throw failed("lock the ledger \(folder)", error)
        }
        defer { lock.release() }
        return try body()
    }

    private func read(_ digest: StageDigest) throws -> PublicationFile {
        let file: FileDescriptor
        do {
            file = try FileDescriptor.open(path(digest), .readOnly, options: [.closeOnExec, .noFollow])
        } catch Errno.noSuchFileOrDirectory {
            return PublicationFile()
        }
        let bytes = try file.closeAfter { try Self.readAll(file) }
        do {
            return try PublicationFile(bytes, digest)
        } catch LedgerError.unreadable(_, let reason) {
            throw LedgerError.unreadable(
                "the file \(path(digest))", "\(reason). Remove it to rely on the repo's tags alone")
        }
    }

    private static func readAll(_ file: FileDescriptor) throws -> [UInt8] {
        var bytes: [UInt8] = []
        var chunk = [UInt8](repeating: 0, count: 64 << 10)
        while bytes.count <= fileBytesMax {
            let count = try unsafe chunk.withUnsafeMutableBytes { try unsafe file.read(into: $0) }
            if count == 0 { break }
            bytes += chunk[..<count]
        }
        return bytes
    }

    private func write(_ record: PublicationFile, _ digest: StageDigest) throws {
        let bytes = try record.bytes()
        guard bytes.count <= Self.fileBytesMax else {
            throw LedgerError.refused("the stage \(digest) has too many publications")
        }
        let draft = folder.appending(digest.hex + ".new")
        do { try AtomicFile.write(bytes, to: path(digest), draft: draft, durability: .contentAndName) } catch {
            throw failed("write the ledger's record \(path(digest))", error.reason)
        }
    }
}
