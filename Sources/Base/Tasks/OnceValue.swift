// A value that is made at its first use and then kept, whoever asks.
import Synchronization

package final class OnceValue<Value: Sendable>: Sendable {
    private let stored = Mutex<Value?>(nil)

    package init() {}

    /// The value; `make` runs at most once unless it throws.
    package func value(_ make: () throws -> Value) rethrows -> Value {
        try stored.withLock { stored in
            if let stored { return stored }
            let value = try make()
            stored = value
            return value
        }
    }
}
