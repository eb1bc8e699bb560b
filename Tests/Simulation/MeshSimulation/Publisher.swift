// Who says which publication of a stage counts, where that is more than one registry under one lock.
package import Digests
package import Solver

package protocol Publisher: Sendable {
    func tags() async throws -> [String]
    /// Nil when the stage can't be used.
    func describe(_ id: StageID) async throws -> PublishedStage?
    func publish(_ order: PublishRequest) async throws -> (PublishedStage, isAdopted: Bool)
}
