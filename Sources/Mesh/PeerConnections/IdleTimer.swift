// Decides from periodic samples when a connection has been unused for long enough to close.

struct IdleTimer: Sendable {
    /// Unchanged samples after which a connection is idle.
    static let samples = 4

    private var last: Int?
    private var unchanged = 0

    /// A caller got the connection, and may not have used it yet.
    mutating func reset() { unchanged = 0 }

    /// - Parameter requests: how many the connection has carried; nil while one is open.
    mutating func isIdle(requests: Int?) -> Bool {
        unchanged = requests != nil && requests == last ? unchanged + 1 : 0
        last = requests
        return unchanged >= Self.samples
    }
}
