// Defines how the step cache signs and checks results.
package import Digests
package import Stages

/// `StepSigner` signs a node's step results, and checks those in its store for revocations. A host that builds only
/// for itself has none.
package protocol StepSigner: Sendable {
    /// Signs a result of this node. Returns nil if the node has no signing key.
    func statement(of step: StepRecord, as digest: StageDigest, for partition: String) -> StepSignature?

    /// Returns false once the signer or an actor of the record is revoked. The signature itself was checked before.
    func stillBelieves(_ record: StepRecord) -> Bool

    /// Returns one of `StepTaint.actors` that is revoked.
    func revoked(among actors: [String]) -> String?

    /// This node, as `StepTaint.actors` names it.
    var actor: String? { get }

    /// Returns the signer, as `StepTaint.actors` names it.
    func signer(of statement: StepSignature) -> String?
}
