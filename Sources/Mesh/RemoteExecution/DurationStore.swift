// Keeps the step durations of each project on a node, for clients whose stores are empty.
import Digests
import Linux
import MeshProtocol
import RPC
import Scheduling
import Synchronization
import SystemPackage

/// One file for each class and project. Durations are estimates, so a damaged file is simply replaced.
final class DurationStore: Sendable {
    private let folder: FilePath
    private let projectsMax: Int
    private let writing = Mutex(())

    /// - Parameter projectsMax: beyond it, the file that was updated longest ago is deleted.
    init(store root: FilePath, projectsMax: Int = 1_000) {
        folder = root.appending("mesh-durations")
        self.projectsMax = projectsMax
    }

    /// Blocks its thread. A client gets nothing of a class that its certificate lacks.
    func answer(_ query: DurationQuery, from peer: PeerIdentity) throws -> DurationAnswer {
        guard peer.classes.contains(query.buildClass) else { return DurationAnswer() }
        let file = folder.appending(BlobDigest(of: Array("\(query.buildClass)\n\(query.project)".utf8)).hex)
        guard !query.measured.isEmpty else { return DurationAnswer(book: read(file)) }
        let measured = try DurationBook(decoding: query.measured)
        try writing.withLock { _ in
            var book = (try? DurationBook(decoding: read(file))) ?? DurationBook()
            if book.count == 0 { try makeRoom() }
            book.record(measured)
            try AtomicFile.write(
                book.encode(bytesMax: DurationQuery.bookBytesMax), to: file, mode: 0o600, durability: .content)
        }
        return DurationAnswer()
    }

    private func read(_ file: FilePath) -> [UInt8] {
        (try? Kernel.readAll(Handle.open(path: file.string), limit: DurationQuery.bookBytesMax)) ?? []
    }

    private func makeRoom() throws {
        try Kernel.ensureDirectory(folder.string)
        let directory = try Handle.open(path: folder.string)
        let names = try Kernel.names(in: directory)
        guard names.count >= projectsMax else { return }
        let dated = try names.compactMap { name in try Kernel.status(name, at: directory).map { ($0.modified, name) } }
        for (_, name) in dated.sorted(by: { $0.0 < $1.0 }).dropLast(projectsMax - 1) {
            try Kernel.remove(name, at: directory)
        }
    }
}
