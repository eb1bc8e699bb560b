// The flags of `weft docker serve` that do not depend on where it listens.

package import Settings

package struct ServerSettings: Sendable {
    /// The most bytes that the store may have; nil for no limit.
    package var storeBudget: Int64?
    /// The bytes that stay free on its disk; nil for a node's default.
    package var storeReserve: Int64?
    /// `--allow-client-certificate`
    package var certificateHosts: [String] = []
    package var buildsMax = 2048
    package var metrics: Endpoint?
    /// After SIGTERM, connections are accepted for `drainDelay`, and then served for at most `drainTimeout`.
    package var drainDelay = Duration.zero
    package var drainTimeout = Duration.seconds(30 * 60)

    package init() {}
}
