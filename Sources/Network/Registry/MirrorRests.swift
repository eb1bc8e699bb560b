// Mirrors that have just failed are passed over for a while: a request should not wait for a dead one each time.
import Synchronization

final class MirrorRests: Sendable {
    static let length = Duration.seconds(60)

    private let timing: Timing
    /// By host, on the clock of `Timing`.
    private let ends = Mutex<[String: Duration]>([:])

    init(_ timing: Timing) { self.timing = timing }

    func hasOne(_ host: String) -> Bool {
        let now = timing.now()
        return ends.withLock { $0[host].map { $0 > now } ?? false }
    }

    func begin(_ host: String) {
        let end = timing.now() + Self.length
        ends.withLock { $0[host] = end }
    }
}
