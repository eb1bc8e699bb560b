// Removes the `tmp_dir` mounts of builds whose clients have disconnected.
import Executor
import Linux
import MeshProtocol
import NodeState
import RPC
import Solver
import Stages
import Synchronization

/// A directory lives as long as the connection of the last request that named it, and `LastingStages.absenceMax` longer.
final class TemporaryLeases: Sendable {
    private let directories: TemporaryDirectories
    private let users = Mutex<[TemporaryDirectories.Key: IncomingCall]>([:])

    init(_ directories: TemporaryDirectories) { self.directories = directories }

    func renew(for order: ShippedRequest, by call: IncomingCall) {
        let partition = CachePartition(name: order.partition).common.name
        for id in order.order.work.temporaryDirectories {
            users.withLock { $0[TemporaryDirectories.Key(partition: partition, id: id)] = call }
        }
    }

    func removeExpired(on threads: BlockingThreads) async {
        let expired = users.withLock { users in
            let keys = users.filter { $0.value.disconnectedFor ?? .zero > LastingStages.absenceMax }.map(\.key)
            for key in keys { users[key] = nil }
            return keys
        }
        guard !expired.isEmpty else { return }
        await withTaskExecutorPreference(threads) { expired.forEach(directories.remove) }
    }
}
