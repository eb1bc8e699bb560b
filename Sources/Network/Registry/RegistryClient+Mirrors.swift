// Reading from a registry's mirrors first, and from the registry when they fail.
import Images
import Logging

extension RegistryClient {
    /// The mirrors of `repository` that are not known to be down. A repository that is pushed to has none: its tags move.
    func mirrors(of repository: RepositoryName, byTag: Bool = false, _ asked: Asked) async throws -> [Endpoint] {
        guard !isPushTarget(repository) else { return [] }
        let named = (repository.registry == RepositoryName.dockerHub ? configuration.dockerHubMirrors : []).map {
            RegistryMirror(
                host: $0.hasPrefix("https://") ? String($0.dropFirst(8).prefix { $0 != "/" }) : $0,
                repository: repository.path)
        }
        var endpoints: [Endpoint] = []
        for mirror in named + configuration.mirrors.mirrors(of: repository) {
            guard mirror.servesTags || !byTag, !rests.hasOne(mirror.host) else { continue }
            do {
                let found = try await endpoint(of: mirror, asked)
                if !endpoints.contains(found) { endpoints.append(found) }
            } catch let error as RegistryError {
                passOver(mirror.host, error)
            }
        }
        return endpoints
    }

    private func endpoint(of mirror: RegistryMirror, _ asked: Asked) async throws -> Endpoint {
        do {
            return try await finder.endpoint(mirror.host, mirror.security, asked).serving(mirror)
        } catch let failure as LinkFailure {
            throw failure.error(asked)
        }
    }

    /// The result of `work` at the first mirror that gives one, or else at the registry.
    func reading<Value>(
        _ repository: RepositoryName, byTag: Bool = false, _ asked: Asked, _ work: (Endpoint) async throws -> Value
    ) async throws -> Value {
        for mirror in try await mirrors(of: repository, byTag: byTag, asked) {
            do {
                return try await work(mirror)
            } catch let error as RegistryError {
                passOver(mirror.name, error)
            }
        }
        return try await work(try await endpoint(repository.registry, asked))
    }

    /// A mirror that can't serve now isn't asked for a while; one that only lacks something is.
    func passOver(_ mirror: String, _ error: RegistryError) {
        if [.unreachable, .unavailable, .rateLimited].contains(error.kind) { rests.begin(mirror) }
        configuration.logger.info(
            "a mirror request failed", metadata: ["mirror": "\(mirror)", "reason": "\(error)"])
    }
}
