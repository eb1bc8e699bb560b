// What a build's provenance is made from.
package import BuildInputs
package import DockerfileStages
import Dockerfiles
package import Images
package import Stages

package struct BuildFacts: Sendable {
    /// What `mode=max` adds for one platform.
    package struct Definition: Sendable {
        let steps: LoweredImage
        /// Nil if they cannot be listed; the provenance then says that its request is incomplete.
        let parameters: TargetParameters?

        package init(_ steps: LoweredImage, parameters: TargetParameters?) {
            self.steps = steps
            self.parameters = parameters
        }
    }

    var dockerfile: DockerfileSource?
    var definitions: [Platform: Definition] = [:]
    /// The client's name for the build.
    package var ref = ""
    /// Those of `dockerfile.v0`, as the client sent them.
    package var options: [String: String] = [:]
    /// Unix milliseconds.
    package var startedAt: Int64 = 0
    package var finishedAt: Int64 = 0
    package var builderPlatform: Platform
    /// The client's directories that were read: `context`, `dockerfile` and named ones.
    package var localDirectories: Set<String> = []
    /// The main context, unless it is the client's directory.
    package var remoteContext: BuildMaterial?
    /// By target platform, with those of linked targets.
    package var materials: [Platform: Set<BuildMaterial>] = [:]

    package init(builderPlatform: Platform) { self.builderPlatform = builderPlatform }

    /// The repository of the main context, without credentials, and its commit. Each is empty if unknown.
    package var revision: (repository: String, commit: String) {
        if case .git(let address, let commit)? = remoteContext { return (ProvenanceNames.redacted(address), commit) }
        return (options["vcs:source"].map(ProvenanceNames.redacted) ?? "", options["vcs:revision"] ?? "")
    }
}
