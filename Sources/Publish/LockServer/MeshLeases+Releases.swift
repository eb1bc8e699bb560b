// Locks that are given back: at once, or as soon as the voters agree again.
import Etcd
import Synchronization

extension MeshLeases {
    private static let lateMax = 10_000
    private static let latePause = Duration.seconds(1)

    package func release(_ lock: LockID, uuid: String) async throws {
        do {
            try await giveBack(lock, uuid)
        } catch let error as EtcdError {
            note(error)
            // One that finds no room ends with its lease.
            late.withLock { if $0.count < Self.lateMax { $0[lock] = uuid } }
        }
    }

    /// Makes up for late releases until the task is cancelled.
    package func run() async {
        while (try? await Task.sleep(for: Self.latePause)) != nil {
            while let (lock, uuid) = late.withLock({ $0.first }) {
                guard (try? await giveBack(lock, uuid)) != nil else { break }
                late.withLock { if $0[lock] == uuid { $0[lock] = nil } }
            }
        }
    }

    private func giveBack(_ lock: LockID, _ uuid: String) async throws {
        let keys = LockKeys(lock, prefix: prefix)
        while true {
            let found = try await find(keys)
            guard let record = found.state.releasing(uuid) else { return }
            do {
                if try await change(keys.release(record, found, memory: try await releasedMemory.id)) { return }
            } catch let error as EtcdError where error.outcome == .unknown && record.holders > 0 {
                // Done twice it would take the lock from the others; not done, it ends with their lease.
                return
            }
        }
    }
}
