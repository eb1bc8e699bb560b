// Removes the `tmp_dir` mounts of builds whose clients have disconnected.
import Executor
import MeshProtocol
import NodeState
import RPC
import Solver
import Stages
import Synchronization
import Tasks

extension NodeHost {
    private static let expiryInterval = Duration.seconds(1)

    /// The directories that the request names live as long as its connection, and `LastingStages.absenceMax` longer.
    func retainTemporaries(of order: ShippedOrder, for call: IncomingCall) {
        for id in order.order.work.temporaryDirectories {
            temporaryUsers.withLock { $0[TemporaryDirectories.Key(partition: order.partition, id: id)] = call }
        }
    }

    /// Runs until it is cancelled.
    package func expireTemporaries() async {
        while await Ticks.next(Self.expiryInterval) {
            clients.expire()
            let expired = temporaryUsers.withLock { users in
                let keys = users.filter { $0.value.disconnectedFor ?? .zero > LastingStages.absenceMax }.map(\.key)
                for key in keys { users[key] = nil }
                return keys
            }
            guard !expired.isEmpty else { continue }
            await withTaskExecutorPreference(threads) { expired.forEach(runner.temporaries.remove) }
        }
    }
}
