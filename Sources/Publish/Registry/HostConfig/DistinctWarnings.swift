// Passes each warning on once, however many requests meet its cause.
import Synchronization

final class DistinctWarnings: Sendable {
    private let seen = Mutex<Set<String>>([])
    private let report: @Sendable (String) -> Void

    init(_ report: @escaping @Sendable (String) -> Void) { self.report = report }

    func warn(_ text: String) {
        if seen.withLock({ $0.insert(text).inserted }) { report(text) }
    }
}
