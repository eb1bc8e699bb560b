// A bounded directory on a node, with one small file for each class and name.

import Digests
import Linux
import RPC
import Synchronization
import SystemPackage

/// Calls block. A peer neither reads nor changes the files of a class that its certificate lacks.
final class ClassFiles: Sendable {
    private let folder: FilePath
    private let countMax: Int
    private let bytesMax: Int
    private let writing = Mutex(())

    /// - Parameter countMax: beyond it, the file that was updated longest ago is deleted.
    init(in folder: FilePath, countMax: Int, bytesMax: Int) {
        self.folder = folder
        self.countMax = countMax
        self.bytesMax = bytesMax
    }

    /// Empty for a file that is missing or unreadable.
    func read(_ name: String, of buildClass: String, for peer: PeerIdentity) -> [UInt8] {
        path(name, buildClass, peer).flatMap { try? Kernel.readAll(Handle.open(path: $0.string), limit: bytesMax) }
            ?? []
    }

    /// The file is not synced, since a build waits for this: `change` must replace damaged bytes.
    func update(_ name: String, of buildClass: String, for peer: PeerIdentity, _ change: ([UInt8]) -> [UInt8]) throws {
        guard let file = path(name, buildClass, peer) else { return }
        try writing.withLock { _ in
            let old = read(name, of: buildClass, for: peer)
            if old.isEmpty { try makeRoom() }
            try AtomicFile.write(change(old), to: file, mode: 0o600, durability: .none)
        }
    }

    private func path(_ name: String, _ buildClass: String, _ peer: PeerIdentity) -> FilePath? {
        guard peer.classes.contains(buildClass) else { return nil }
        return folder.appending(BlobDigest(of: Array("\(buildClass)\n\(name)".utf8)).hex)
    }

    private func makeRoom() throws {
        try Kernel.ensureDirectory(folder.string)
        let directory = try Handle.open(path: folder.string)
        let names = try Kernel.names(in: directory)
        guard names.count >= countMax else { return }
        let dated = try names.compactMap { name in try Kernel.status(name, at: directory).map { ($0.modified, name) } }
        for (_, name) in dated.sorted(by: { $0.0 < $1.0 }).dropLast(countMax - 1) {
            try Kernel.remove(name, at: directory)
        }
    }
}
