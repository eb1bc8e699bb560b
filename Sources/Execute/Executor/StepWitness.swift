// Signs a node's step results and checks those in its store. A host that builds only for itself has none.
package import Digests
package import Stages

package protocol StepSigner: Sendable {
    /// Signs a result of this node. Nil when it has no key for that.
    func statement(of step: StepRecord, as digest: StageDigest, for partition: String) -> StepSignature?

    /// False once the signer or an actor of the record is revoked. The signature itself was checked before.
    func stillBelieves(_ record: StepRecord) -> Bool

    /// The signer, as `StepTaint.actors` names it.
    func signer(of statement: StepSignature) -> String?
}
