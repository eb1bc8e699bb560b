// What a build's provenance is made from.
package import BuildInputs
package import Images

package struct BuildFacts: Sendable {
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
}
