// Asks a node to upload a blob, and gives it tokens where the client's config allows that.
import HTTPMessages
import HTTPTypes
import Images
import NodeState
import PeerConnections
import Registry
import Synchronization
import Transport

extension MeshUploads {
    /// Tokens for one upload: one for each of its requests, and for their retries.
    private static let tokensMax = 32

    /// The reason why a node did not upload a layer.
    struct Obstacle: Error {
        let reason: String
        /// The reason holds for other layers, too.
        var isLasting = true
        /// The node has no `uploads` in its config. That is the default, so it is no cause for a warning.
        var isDefault = false
    }

    /// Nil when the repository has the blob afterwards; otherwise why not, and what to do about it.
    func delegate(
        _ request: UploadRequest, to holder: NodePlace, _ client: RegistryClient, _ progress: (Int64) -> Void
    ) async throws -> Obstacle? {
        let route = Route(node: holder.name, repository: request.repository)
        if let known = obstacles.withLock({ $0[route] }) { return known }
        var obstacle: Obstacle?
        do {
            try await ask(holder, for: request, client, progress)
        } catch {
            try Task.checkCancellation()
            obstacle = error as? Obstacle ?? Obstacle(reason: "\(holder.name) failed: \(error)", isLasting: false)
        }
        // Neither answer is taken on trust: the last line may be what was lost, and a name may be another registry there.
        if obstacle?.isLasting != true, try await client.blobExists(request.blob, of: request.repository) { return nil }
        let found = obstacle ?? Obstacle(reason: "this host does not see what \(holder.name) uploaded there")
        if found.isLasting { obstacles.withLock { $0[route] = found } }
        return found
    }

    private func ask(
        _ holder: NodePlace, for request: UploadRequest, _ client: RegistryClient, _ progress: (Int64) -> Void
    ) async throws {
        let answers = Body()
        let name = holder.name
        defer { answers.finish() }
        let (head, body) = try await layers.links.connection(to: holder.address)
            .request(request.head(PeerPath.uploads), body: answers)
        var isComplete = false
        defer { if !isComplete { body.abandon() } }
        guard head.status == .ok else { throw TransientNodeError(await PeerLinks.text(of: body, head)) }
        let lines = LineReader(body)
        var tokenCount = 0
        while let line = try await lines.next() {
            switch UploadEvent(line) {
            case .sent(let count): progress(count)
            case .needsToken:
                tokenCount += 1
                guard tokenCount <= Self.tokensMax else {
                    throw Obstacle(reason: "\(name) asked for more than \(Self.tokensMax) tokens for one layer")
                }
                let token = try await token(for: request.repository, client, node: name)
                try await answers.write(Array(token.utf8) + [LineReader.newline])
            case .uploaded:
                isComplete = true
                return lines.drainInBackground()
            case .unconfigured:
                throw Obstacle(
                    reason: "to have nodes upload them directly, list the registry under `uploads` in the config of "
                        + "\(name) and the other nodes", isDefault: true)
            case .refused(let reason): throw Obstacle(reason: "\(name) does not upload them: \(reason)")
            case .failed(let reason): throw TransientNodeError(reason)
            case .locked, nil: break
            }
        }
        throw TransientNodeError("its response ended early")
    }

    private func token(for repository: RepositoryName, _ client: RegistryClient, node: String) async throws -> String {
        let advice = "give the nodes credentials with `uploads[].dockerConfig`"
        guard tokenRegistries.contains(repository.registry) else {
            throw Obstacle(
                reason: "\(node) has no credentials for it. To have nodes upload them directly, \(advice), or list the "
                    + "registry under `uploads.shareTokens` in this client's config")
        }
        switch try await client.sharedToken(for: repository) {
        case .granted(.registryToken(let text)): return text
        case .granted: throw Obstacle(reason: "a password is never sent to a node")
        case .withheld(let reason):
            throw Obstacle(
                reason: "\(node) gets no token, because \(reason). To have nodes upload them directly, \(advice)")
        }
    }
}
