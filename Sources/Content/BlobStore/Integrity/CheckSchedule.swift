// Decides when the files of a layer must be checked again, in a process that mounts it for many steps.
import Digests
import Glibc
import Synchronization

/// The schedule limits the checks of a chain of layers to a tenth of the time: its layers are due again after ten times
/// the CPU time that they took together. A check reads the status of each file, so one for every step would cost more
/// than small steps do.
final class CheckSchedule: Sendable {
    private static let pausesPerCheck = 10

    private let checks = Mutex(
        BoundedCache<BlobDigest, (began: ContinuousClock.Instant, cost: Duration)>(capacity: KnownLayers.layersMax))

    func due(among chain: [BlobDigest]) -> [BlobDigest] {
        let last = checks.withLock { checks in chain.map { checks[$0] } }
        let oldest = ContinuousClock.now - last.reduce(Duration.zero) { $0 + ($1?.cost ?? .zero) } * Self.pausesPerCheck
        return zip(chain, last).compactMap { name, check in check.map { $0.began > oldest } == true ? nil : name }
    }

    /// Runs a check and returns its result. After a failure all layers are due, because flattened layers share files.
    func run(_ name: BlobDigest, _ isUnchanged: () -> Bool) -> Bool {
        let began = ContinuousClock.now
        let before = Self.threadTime
        let result = isUnchanged()
        let cost = Self.threadTime - before
        checks.withLock { checks in
            if result { checks[name] = (began, cost) } else { checks = BoundedCache(capacity: KnownLayers.layersMax) }
        }
        return result
    }

    // Safety: the call only fills in `time`.
    private static var threadTime: Duration {
        var time = timespec()
        _ = unsafe clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time)
        return .seconds(time.tv_sec) + .nanoseconds(time.tv_nsec)
    }
}
