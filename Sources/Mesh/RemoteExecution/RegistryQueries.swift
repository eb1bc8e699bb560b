// Answers `weft doctor`, which asks whether a node reaches a registry.
import Executor
import Fetching
import MeshProtocol
import RPC

/// `RegistryQueries` probes by the path that the node would take for a base of the caller's. The caller thus reaches no
/// host that a `FROM` would not.
struct RegistryQueries {
    let host: NodeHost

    func answer(_ query: RegistryQuery, from peer: PeerIdentity) async throws -> RegistryAnswer {
        guard peer.classes.contains(query.buildClass), let policy = host.surroundings.policy(query.buildClass) else {
            throw CallError.refused(
                peer: host.facts.name, reason: "this client may not build as class `\(query.buildClass)`")
        }
        let downloader = policy.forRequest(mirrors: query.mirrors).downloader(host.runner.fetcher.blobs)
        return RegistryAnswer(try await downloader.probe(query.target))
    }
}
