// Releases a mesh's locks: at once, or as soon as the voters have quorum again.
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
            // If the queue is full, the lock ends with its lease.
            late.withLock { if $0.count < Self.lateMax { $0[lock] = uuid } }
        }
    }

    /// Retries the failed releases until the task is cancelled.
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
                // A retry could release a shared lock for another holder. Without one, it ends with the others' lease.
                return
            }
        }
    }
}
