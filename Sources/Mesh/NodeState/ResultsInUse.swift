// Records the steps and layers of a node that running builds rely on.
package import Digests

/// `ResultsInUse` lists what a node hands over when it stops, up to a limit for each client and class. `Client`
/// identifies one connection. Times are since any fixed moment.
package struct ResultsInUse<Client: Hashable & Sendable>: Sendable {
    /// `Results` is a set of steps and layers.
    package struct Results: Equatable, Sendable {
        package var steps: Set<StageDigest> = []
        /// Uncompressed sizes by diff id.
        package var layers: [BlobDigest: Int64] = [:]

        package init(steps: Set<StageDigest> = [], layers: [BlobDigest: Int64] = [:]) {
            self.steps = steps
            self.layers = layers
        }

        /// Beyond the limit, results are built again if they are needed after the node has stopped.
        fileprivate mutating func add(_ other: Results) {
            if steps.count < ResultsInUse.resultsMax { steps.formUnion(other.steps) }
            if layers.count < ResultsInUse.resultsMax { layers.merge(other.layers) { old, _ in old } }
        }
    }

    /// Steps, and layers, of one class and one client.
    private static var resultsMax: Int { 20_000 }
    /// Nobody tells a node when the builds end that use what it took over from a peer.
    package static var inheritedTime: Duration { .seconds(3_600) }

    /// By class.
    private var used: [Client: [String: Results]] = [:]
    private var inherited: [String: Results] = [:]
    private var inheritedAt = Duration.zero

    package init() {}

    package mutating func use(_ results: Results, of partition: String, by client: Client) {
        used[client, default: [:]][partition, default: Results()].add(results)
    }

    package mutating func inherit(_ results: Results, of partition: String, now: Duration) {
        expire(now: now)
        inherited[partition, default: Results()].add(results)
        inheritedAt = now
    }

    package mutating func forget(_ client: Client) { used[client] = nil }

    package mutating func expire(now: Duration) {
        if now - inheritedAt > Self.inheritedTime { inherited = [:] }
    }

    package var byClass: [String: Results] {
        used.values.reduce(into: inherited) { all, classes in
            for (name, results) in classes { all[name, default: Results()].add(results) }
        }
    }
}
