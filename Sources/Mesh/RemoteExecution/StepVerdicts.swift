// Signs the results that this node builds, and checks the signatures of others.
import BlobStore
package import Digests
import Executor
package import Logging
package import PKI
import PeerConnections
package import Stages
import Synchronization

/// `StepVerdicts` accepts a result only if a node signed it for the requested step and partition, the mesh CA had
/// certified that node's key for that time, and the node has not been revoked since.
package final class StepVerdicts: StepSigner {
    /// `Signer` is a node's key together with the certificate for that key.
    package struct Signer: Sendable {
        let key: NodeKey
        /// DER.
        package let certificate: [UInt8]
        let name: String
        let actor: String

        /// Returns nil if the certificate is for another key, since no signature would verify.
        package init?(key: NodeKey, certificate: [UInt8]) {
            guard let peer = try? CertifiedPeer(der: certificate), peer.publicKey == key.publicKey else { return nil }
            self.key = key
            self.certificate = certificate
            name = peer.name
            actor = peer.actor
        }
    }

    private struct State {
        /// These are the digests of verified signatures: many nodes send the same ones.
        var good = BoundedCache<BlobDigest, Bool>(capacity: StepVerdicts.goodMax)
        /// Refused results are counted by the node that sent them.
        var refused: [String: Int] = [:]
    }

    /// At most this many verified signatures are cached.
    private static let goodMax = 32_768
    /// Refused results are counted separately for at most this many nodes.
    private static let giversMax = 10_000

    private let signer: Mutex<Signer?>
    private let certificates: KnownCertificates
    private let denials: @Sendable () -> DenyList
    private let now: @Sendable () -> Int64
    private let logger: Logger
    private let state = Mutex(State())

    /// - Parameters:
    ///   - signer: nil for a host that builds nothing for others.
    ///   - denials: the current revocations.
    ///   - now: Unix seconds.
    package init(
        signer: Signer?, authority: AuthorityCertificate, denials: @escaping @Sendable () -> DenyList,
        now: @escaping @Sendable () -> Int64, logger: Logger
    ) {
        self.signer = Mutex(signer)
        certificates = KnownCertificates(authority)
        self.denials = denials
        self.now = now
        self.logger = logger
    }

    /// From now on results are signed with the key of a newer certificate.
    package func replace(by signer: Signer) { self.signer.withLock { $0 = signer } }

    /// This counts the results that were refused so far.
    package var refusedCount: Int { state.withLock { $0.refused.values.reduce(0, +) } }

    package func statement(
        of step: StepRecord, as digest: StageDigest, for partition: String
    ) -> StepSignature? {
        guard let signer = signer.withLock({ $0 }) else { return nil }
        let madeAt = now()
        let text = StepSignature.text(
            of: step, as: digest, partition: partition, maker: signer.name, madeAt: madeAt)
        guard let signature = try? signer.key.sign(text) else { return nil }
        return StepSignature(
            certificate: signer.certificate, partition: partition, madeAt: madeAt, signature: signature)
    }

    package func stillBelieves(_ record: StepRecord) -> Bool {
        record.statement.flatMap(signer(of:)) != nil && revoked(among: record.taint.actors) == nil
    }

    package func signer(of statement: StepSignature) -> String? { try? maker(of: statement).get().actor }

    package var actor: String? { signer.withLock { $0?.actor } }

    package func revoked(among actors: [String]) -> String? {
        guard !actors.isEmpty, case let denied = denials(), denied.count > 0 else { return nil }
        return actors.first { $0 == StepTaint.otherActors || denied.isDenied(actor: $0) }
    }

    /// Returns why the record is not a validly signed result of `digest`, or nil if it is. Each refusal is counted, and
    /// the first of each node is logged.
    /// - Parameters:
    ///   - partitions: the partitions whose results may be reused; nil if `giver` has checked that by its own config.
    ///   - giver: the node that sent the record, which need not be its producer.
    package func refusal(
        of record: StepRecord, as digest: StageDigest, for partitions: [String]? = nil, from giver: String
    ) -> String? {
        guard let problem = problem(record, digest, partitions) else { return nil }
        let isFirst = state.withLock { state in
            // A peer that sends bad results under many names must not grow the table.
            let key = state.refused[giver] != nil || state.refused.count < Self.giversMax ? giver : ""
            state.refused[key, default: 0] += 1
            return state.refused[key] == 1
        }
        if isFirst {
            logger.warning(
                "step result rejected, rebuilding; further rejections from this node are only counted",
                metadata: ["peer": "\(giver)", "step": "\(digest)", "reason": "\(problem)"])
        }
        return problem
    }

    /// As `RemoteCacheTrust.Check`.
    @Sendable package func acceptsCached(_ record: StepRecord, as digest: StageDigest, for partition: String) -> Bool {
        refusal(of: record, as: digest, for: [partition], from: "the remote cache") == nil
    }

    /// Returns why a result is not trusted, or nil if it is.
    private func problem(
        _ record: StepRecord, _ digest: StageDigest, _ partitions: [String]?
    ) -> String? {
        guard let statement = record.statement else { return "it is not signed" }
        if let partitions, !partitions.contains(statement.partition) {
            return "it was built for class `\(statement.partition)`"
        }
        if let actor = revoked(among: record.taint.actors) { return "`\(actor)` could influence it, and is revoked" }
        let peer: CertifiedPeer
        switch maker(of: statement) {
        case .success(let maker): peer = maker
        case .failure(let doubt): return doubt.reason
        }
        let text = StepSignature.text(
            of: record, as: digest, partition: statement.partition, maker: peer.name, madeAt: statement.madeAt)
        let name = BlobDigest(of: peer.publicKey + statement.signature + text)
        if state.withLock({ $0.good[name] != nil }) { return nil }
        guard NodeKey.verify(statement.signature, of: text, by: peer.publicKey) else {
            return "the signature of `\(peer.name)` does not match it"
        }
        state.withLock { $0.good[name] = true }
        return nil
    }

    /// `Doubt` is the reason why a signer is not trusted.
    private struct Doubt: Error { let reason: String }

    // This is checked on every use, since the deny list changes.
    private func maker(of statement: StepSignature) -> Result<CertifiedPeer, Doubt> {
        guard let peer = certificates.peer(of: statement.certificate) else {
            return .failure(Doubt(reason: "the signer's certificate was not issued by the mesh CA"))
        }
        guard peer.role == .node else {
            return .failure(Doubt(reason: "the signer `\(peer.name)` is not a node"))
        }
        guard peer.validity(at: statement.madeAt) == .valid else {
            return .failure(Doubt(reason: "the certificate of `\(peer.name)` was not valid at build time"))
        }
        if let reason = denials().isDenied(peer) {
            return .failure(Doubt(reason: "`\(peer.name)` is revoked: \(reason)"))
        }
        return .success(peer)
    }
}
