// A node's side of uploads: pushes a layer's blob to a registry for a client, and keeps the locks by which clients take turns.
package import BlobStore
import Digests
import HTTPMessages
import HTTPTypes
import Images
package import Logging
import PeerConnections
import RPC
package import Registry
import Settings
import Synchronization
import SystemPackage
import Tasks
package import Transport

package final class UploadService: Sendable {
    package enum Outcome: String, CaseIterable, Sendable {
        case uploaded, failed, unconfigured
        case classRefused = "refused_class"
        case addressRefused = "refused_address"
        case redirectRefused = "refused_redirect"
    }

    package struct Counts: Sendable {
        package var outcomes = Dictionary(uniqueKeysWithValues: Outcome.allCases.map { ($0, 0) })
        package var uploadedBytes: Int64 = 0
    }

    private struct LockKey: Hashable {
        let repository: RepositoryName
        let diffID: BlobDigest
        /// The classes of a client that may not publish there: it must not hold up those that may.
        let outsider: [String]?
    }

    /// Uploads that run at once; others wait.
    private static let uploadsMax = 16
    /// Between two reports of progress.
    private static let progressBytes: Int64 = 2 << 20

    private let policy: UploadPolicy
    private let store: Store
    private let anonymous: RegistryClient
    /// By rule; nil where it has no credentials.
    private let authenticated: [RegistryClient?]
    private let refusals: Refusals
    private let logger: Logger
    private let locks = SingleFlight<LockKey>()
    private let slots = SingleFlight<Bool>(width: uploadsMax)
    private let counted = Mutex(Counts())

    package init(
        _ policy: UploadPolicy, store: Store, registries: RegistryConfiguration, refusals: Refusals, logger: Logger
    ) {
        var configuration = registries.withoutCredentials
        configuration.followsRedirects = false
        configuration.plainHTTPHosts = Set(policy.rules.filter(\.allowsPlainHTTP).map(\.registry))
        // The client can take over, and it is the one that waits out an outage.
        configuration.timeouts.connect = .seconds(5)
        configuration.bounds.attemptsMax = 2
        let anonymous = RegistryClient(configuration)
        authenticated = policy.rules.map { rule in
            rule.dockerConfig.map { RegistryClient(sharing: anonymous, as: DockerCredentials(directory: FilePath($0))) }
        }
        self.policy = policy
        self.store = store
        self.anonymous = anonymous
        self.refusals = refusals
        self.logger = logger
    }

    package var counts: Counts { counted.withLock { $0 } }

    package func shutdown() async { try? await anonymous.shutdown() }

    func answer(_ served: ServedRequest, from peer: PeerIdentity) -> ServedResponse {
        guard let request = UploadRequest(served.head) else {
            return .text(.badRequest, "an upload needs a class, a repo, a layer and a blob")
        }
        return ServedResponse(
            HTTPResponse(status: .ok),
            body: .stream(length: nil) { [self] events in
                let answers = LineReader(served.body)
                if served.path == PeerPath.uploadLocks {
                    return try await lock(request, for: peer, until: answers, events)
                }
                let tokens = ClientTokens(events: events, answers: answers)
                try await events.write(try await upload(request, for: peer, tokens).line)
                await answers.drain()
            })
    }

    private func lock(_ request: UploadRequest, for peer: PeerIdentity, until end: LineReader, _ events: Body)
        async throws
    {
        let mayPublish = policy.classRefusal(request, certified: peer.classes, repository: peer.repository) == nil
        let key = LockKey(
            repository: request.repository, diffID: request.diffID, outsider: mayPublish ? nil : peer.classes.sorted())
        logger.debug("upload lock requested", metadata: ["peer": "\(peer.name)", "layer": "\(request.diffID)"])
        try await locks.run(key) {
            try await events.write(UploadEvent.locked.line)
            await end.drain()
        }
    }

    private func upload(
        _ request: UploadRequest, for peer: PeerIdentity, _ tokens: ClientTokens
    ) async throws -> UploadEvent {
        func refuse(_ outcome: Outcome, _ reason: String) -> UploadEvent {
            count(outcome)
            // The log has a limit for each kind: one must not crowd out the other.
            let kind: Refusals.Reason = outcome == .classRefused ? .rights : .name
            refusals.note(kind, of: peer.name, "upload to \(request.repository): \(reason)")
            return .refused(reason: reason)
        }
        let client: RegistryClient
        switch policy.decide(request, certified: peer.classes, repository: peer.repository) {
        case .unconfigured:
            count(.unconfigured)
            return .unconfigured
        case .classRefused(let reason): return refuse(.classRefused, reason)
        case .addressRefused(let reason): return refuse(.addressRefused, reason)
        // A client's token serves this request alone.
        case .allowed(let rule): client = authenticated[rule] ?? RegistryClient(sharing: anonymous, as: tokens)
        }
        var metadata: Logger.Metadata = [
            "peer": "\(peer.name)", "repo": "\(request.repository)", "blob": "\(request.blob)",
        ]
        do {
            count(.uploaded, bytes: try await slots.run(true) { try await push(request, with: client, tokens.events) })
            logger.info("layer uploaded", metadata: metadata)
            return .uploaded
        } catch let error as RegistryError where error.isRedirectedPush {
            count(.redirectRefused)
            metadata["reason"] = "\(error.reason)"
            logger.warning("upload refused", metadata: metadata)
            return .refused(reason: error.reason)
        } catch {
            try Task.checkCancellation()
            count(.failed)
            metadata["reason"] = "\(error)"
            logger.warning("upload failed", metadata: metadata)
            guard let error = error as? RegistryError, !error.isBroken else { return .failed(reason: "\(error)") }
            return .refused(reason: error.reason)
        }
    }

    /// The size of the blob. The client has seen that the repository lacks it.
    private func push(_ request: UploadRequest, with client: RegistryClient, _ events: Body) async throws -> Int64 {
        guard store.layers.contains(request.diffID, as: request.blob), let size = store.blobs.size(request.blob) else {
            throw StoreError.absentLayer(request.diffID)
        }
        let file = try OwnedBlob(store.blobs.open(request.blob))
        let reported = Atomic<Int64>(0)
        try await client.pushBlob(
            request.blob, size: size, to: request.repository, asksFirst: false,
            progress: { offset in
                let step = offset / Self.progressBytes
                if reported.exchange(step, ordering: .relaxed) != step { events.offer(UploadEvent.sent(offset).line) }
            }, source: { offset, count in try file.read(offset, count) })
        return size
    }

    private func count(_ outcome: Outcome, bytes: Int64 = 0) {
        counted.withLock {
            $0.outcomes[outcome, default: 0] += 1
            $0.uploadedBytes += bytes
        }
    }
}

/// Asks the client whenever the registry wants a token, so that an upload may outlast one.
private struct ClientTokens: CredentialSource {
    let events: Body
    let answers: LineReader

    func credential(for host: String, repository: String?) async throws -> Credential? {
        try await events.write(UploadEvent.needsToken.line)
        guard let credential = try await answers.next().flatMap({ Credential(registryToken: $0) }) else {
            throw NoToken()
        }
        return credential
    }

    private struct NoToken: Error, CustomStringConvertible {
        let description = "the registry requires credentials, and neither the node nor the client gives any"
    }
}
