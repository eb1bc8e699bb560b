// Polling for a condition, with a deadline that only guards against hanging.

/// The one error after which Tests/Unit/run retries a test; it knows the type by its name.
package struct DeadlineExceeded: Error, CustomStringConvertible {
    package let description: String

    package init(waitingUntil what: String, after timeout: Duration) {
        description = "timed out after \(timeout) waiting until \(what)"
    }
}

/// Returns when `condition` holds; throws `DeadlineExceeded` when it still does not after `timeout`.
package func waitUntil(
    _ what: @autoclosure () -> String, timeout: Duration = .seconds(60), interval: Duration = .milliseconds(5),
    _ condition: () async throws -> Bool
) async throws {
    let deadline = ContinuousClock.now + timeout
    while true {
        // Read first, so that a process that was suspended past the deadline checks once more.
        let isLate = ContinuousClock.now >= deadline
        if try await condition() { return }
        if isLate { throw DeadlineExceeded(waitingUntil: what(), after: timeout) }
        try await Task.sleep(for: interval)
    }
}
