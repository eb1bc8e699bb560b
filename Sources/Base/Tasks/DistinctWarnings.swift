// Passes each warning on once, however many tasks meet its cause.
import Synchronization

package final class DistinctWarnings: Sendable {
    private let seen = Mutex<Set<String>>([])
    private let report: @Sendable (String) -> Void

    package init(_ report: @escaping @Sendable (String) -> Void) { self.report = report }

    package func warn(_ text: String) {
        if seen.withLock({ $0.insert(text).inserted }) { report(text) }
    }
}
