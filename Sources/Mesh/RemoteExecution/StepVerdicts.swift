// Signs the results that this node makes, and checks those of others: by keys that certificates of the mesh bind to names.
import BlobStore
package import Digests
import Executor
package import Logging
package import PKI
import PeerConnections
package import Stages
import Synchronization

/// A result counts when a node's key signed it for the step and partition that are asked for, the mesh's authority had signed
/// the node's certificate for that time, and nobody has denied the node since.
package final class StepVerdicts: StepSigner {
    /// What results are signed with.
    package struct Signer: Sendable {
        let key: NodeKey
        /// DER.
        package let certificate: [UInt8]
        let name: String

        /// Nil when the certificate is of another key: what it signed would be nobody's.
        package init?(key: NodeKey, certificate: [UInt8]) {
            guard let peer = try? CertifiedPeer(der: certificate), peer.publicKey == key.publicKey else { return nil }
            (self.key, self.certificate, name) = (key, certificate, peer.name)
        }
    }

    private struct State {
        /// Names of statements that were checked: many nodes hand on the same.
        var good = BoundedCache<BlobDigest, Bool>(capacity: StepVerdicts.goodMax)
        /// By the node that gave them.
        var refused: [String: Int] = [:]
    }

    /// Statements whose check is remembered.
    private static let goodMax = 32_768
    /// Nodes whose refused results are counted one by one.
    private static let giversMax = 10_000

    private let signer: Mutex<Signer?>
    private let certificates: KnownCertificates
    private let denials: @Sendable () -> DenyList
    private let now: @Sendable () -> Int64
    private let logger: Logger
    private let state = Mutex(State())

    /// - Parameters:
    ///   - signer: nil for who makes nothing for others.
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

    /// Results that were refused so far.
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
        record.statement.flatMap(signer(of:)) != nil && revokedActor(of: record) == nil
    }

    package func signer(of statement: StepSignature) -> String? { try? maker(of: statement).get().actor }

    private func revokedActor(of record: StepRecord) -> String? {
        guard !record.taint.actors.isEmpty else { return nil }
        let denied = denials()
        return record.taint.actors.first { $0 == StepTaint.otherActors ? denied.count > 0 : denied.isDenied(actor: $0) }
    }

    /// Why a result is not one of `digest` that its maker stands for; nil when it is. Counted, and logged once for a node.
    /// - Parameters:
    ///   - partitions: those whose results may be taken; nil where `giver`, whose config says that, has looked.
    ///   - giver: the node that gave it, which need not be the maker.
    package func refusal(
        of record: StepRecord, as digest: StageDigest, for partitions: [String]? = nil, from giver: String
    ) -> String? {
        guard let problem = problem(record, digest, partitions) else { return nil }
        let isFirst = state.withLock { state in
            // Nobody who gives false results under many names makes the table grow.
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

    /// Why a result is not believed; nil when it is.
    private func problem(
        _ record: StepRecord, _ digest: StageDigest, _ partitions: [String]?
    ) -> String? {
        guard let statement = record.statement else { return "it is not signed" }
        if let partitions, !partitions.contains(statement.partition) {
            return "it was built for class `\(statement.partition)`"
        }
        if let actor = revokedActor(of: record) { return "`\(actor)` could influence it, and is revoked" }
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

    private struct Doubt: Error { let reason: String }

    // Asked anew each time: the deny list and the clock go on.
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
