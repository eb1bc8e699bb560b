// The tags by which Tests/Unit/run assigns tests to tiers and processes. A test inherits the tags of its suites.
package import Testing

extension Tag {
    /// Waits for sockets, processes or containers under timeouts. It never shares a process with compute-bound tests,
    /// and gets the CPU before them.
    @Tag package static var io: Self

    /// Takes seconds: it is left out of the quick tier.
    @Tag package static var slow: Self
}
