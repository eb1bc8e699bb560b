// Stores one small file for each partition and name on a node, in a bounded directory.

import Digests
import Linux
import MeshProtocol
import RPC
import Stages
import Synchronization
import SystemPackage

/// `PartitionFiles` lets a peer read and change only the files of partitions that its certificate allows. Its calls
/// block.
final class PartitionFiles: Sendable {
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
    func read(_ name: String, of partition: String, for peer: PeerIdentity) -> [UInt8] {
        path(name, partition, peer).flatMap { try? Kernel.readAll(Handle.open(path: $0.string), limit: bytesMax) }
            ?? []
    }

    /// The file is not synced, since a build waits for this: `change` must replace damaged bytes.
    func update(_ name: String, of partition: String, for peer: PeerIdentity, _ change: ([UInt8]) -> [UInt8]) throws {
        guard let file = path(name, partition, peer) else { return }
        try writing.withLock { _ in
            let old = read(name, of: partition, for: peer)
            if old.isEmpty { try BoundedDirectory.makeRoom(in: folder, countMax: countMax) }
            try AtomicFile.write(change(old), to: file, mode: 0o600, durability: .none)
        }
    }

    private func path(_ name: String, _ partition: String, _ peer: PeerIdentity) -> FilePath? {
        guard let partition = peer.partition(named: partition)?.common.name else { return nil }
        return folder.appending(BlobDigest(of: Array("\(partition)\n\(name)".utf8)).hex)
    }
}
