// What the frontend needs from the driver of a build by Docker's rules.

package import BuildInputs
package import DockerfileStages
package import GoCompat
package import Images
package import Reports
package import Stages

/// Calls repeat for each platform, and when the build starts over.
package protocol DockerBuildInputs: Sendable {
    /// The image of a named context that is in no registry: a linked target's, or one in an OCI layout.
    func image(ofContext name: String, for platform: Platform, target: Platform) async throws -> BaseImage
    /// Fetches a named context. Nil for the main context, and for a remote caller's directory.
    func directory(ofContext name: String) async throws -> DirectorySpec?
    /// Of the main context.
    func ignorePatterns() async throws -> IgnorePatterns
    /// The caller has passed `--allow network.host`.
    var hasNetworkEntitlement: Bool { get }
    func note(_ material: BuildMaterial, target: Platform)
    /// Only provenance with `mode=max` needs the steps and their parameters, which cost another walk of the Dockerfile.
    var hasMaximalProvenance: Bool { get }
    func note(_ steps: LoweredImage, parameters: TargetParameters?, target: Platform)
    func report(_ findings: [CheckFinding])
    func report(_ event: BuildEvent)
}

extension RepositorySource {
    package func material(at commit: String?) -> BuildMaterial {
        let fragment = reference + (subdirectory.isEmpty ? "" : ":" + subdirectory)
        return .git(
            address: RemoteText.withoutCredentials(url) + (fragment.isEmpty ? "" : "#" + fragment), commit: commit ?? ""
        )
    }
}
