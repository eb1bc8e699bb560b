// Keeps the step durations of each project on a node, for clients whose stores are empty.
import Digests
import FoundationEssentials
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
        let files = FileManager.default
        try files.createDirectory(
            atPath: folder.string, withIntermediateDirectories: true, attributes: [.posixPermissions: 0o700])
        let paths = try files.contentsOfDirectory(atPath: folder.string).map { folder.appending($0).string }
        guard paths.count >= projectsMax else { return }
        let dated = try paths.map {
            (try files.attributesOfItem(atPath: $0)[.modificationDate] as? Date ?? .distantPast, $0)
        }
        for (_, path) in dated.sorted(by: <).dropLast(projectsMax - 1) { try files.removeItem(atPath: path) }
    }
}
