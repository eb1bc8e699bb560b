// A repo that can take over a stage of another repo, under its own name.
package import Digests
package import Solver

package protocol AdoptingRepo: RejectingRepo {
    /// Makes the repo have the stage as `other` has it; nothing is built. Nil where somebody rejected it here, or published
    /// another one of its digest since the repo had `own`: the older of the two would take its place.
    func adopt(_ id: StageID, from other: RegistryImages, beside own: TagListing) async throws -> PublishedStage?
}
