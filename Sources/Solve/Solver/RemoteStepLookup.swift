// How a coordinator asks a remote cache for the steps of an image.
package import Digests
package import Stages

package protocol RemoteStepLookup: Sendable {
    /// Sets of results whose layers the coordinator's own host can get. Among equals, that of an earlier set is chosen.
    ///
    /// - Parameters:
    ///   - steps: each after those that it depends on.
    ///   - found: what nodes and earlier caches have.
    func lookUp(_ steps: [StageDigest], beside found: [NodeMemory]) async -> [[StageDigest: RememberedStep]]
}
