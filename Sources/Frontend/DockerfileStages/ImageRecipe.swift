// Everything that the stages of one Dockerfile image are made from.
package import Dockerfiles
package import Images
package import Projects
package import Stages

package struct ImageRecipe: Sendable {
    package var image: DockerfileImage
    package let dockerfile: Dockerfile
    package let platforms: ImagePlatforms
    /// Values that dependencies give to build arguments; they go before `args`.
    package let dependencyArguments: [String: String]
    /// Whether a staged image begins with a FROM stage (werf's `v2`).
    package let hasFromStage: Bool
    package let noCache: NoCache
    /// The id of the agent that one of `image.sshSources` names, if there is one. No digest or input record depends on it.
    package var sshAgent: @Sendable (SSHSource) -> String?
    /// Every secret and SSH agent counts as given, and an agent has the id that the Dockerfile has for it.
    var assumesCredentials = false
    /// Stages that the target does not need count too, as for `--check` without `--target`.
    package var needsAllStages = false
    /// Those of Docker's config, by their names in upper case. They are no arguments, since werf's digests lack them.
    package var hostProxies: [String: String] = [:]
    /// The caller has passed `--allow network.host`.
    package var hasNetworkEntitlement = false

    package init(
        image: DockerfileImage, dockerfile: Dockerfile, platforms: ImagePlatforms,
        dependencyArguments: [String: String] = [:], hasFromStage: Bool = false, noCache: NoCache = .nothing,
        sshAgent: @escaping @Sendable (SSHSource) -> String? = { _ in nil }
    ) {
        self.image = image
        self.dockerfile = dockerfile
        self.platforms = platforms
        self.dependencyArguments = dependencyArguments
        self.hasFromStage = hasFromStage
        self.noCache = noCache
        self.sshAgent = sshAgent
    }

    package var platform: Images.Platform { platforms.target }

    /// `args` of werf.yaml by name, as werf reads them. Only werf's digests have these values.
    var werfArguments: [String: String] {
        Dictionary(image.args.map { ($0.name, $0.werfValue) }, uniquingKeysWith: { $1 })
    }

    /// `givenArguments` as werf reads them.
    var werfGivenArguments: [String: String] { werfArguments.merging(dependencyArguments) { $1 } }

    /// werf would pass another value for an argument, and so build another image under the same digest.
    var differsFromWerf: Bool { image.args.contains { $0.value != $0.werfValue } }

    /// All values given from outside.
    package var givenArguments: [String: String] {
        Dictionary(image.args.map { ($0.name, $0.value) }, uniquingKeysWith: { $1 }).merging(dependencyArguments) { $1 }
    }

    /// Proxy settings reach a process without being declared, and stay out of names. Arguments come before `hostProxies`.
    func proxies(beside declared: [String: String]) -> [String] {
        let given = givenArguments
        let defaults = hostProxies.filter { name, _ in !given.keys.contains { $0.uppercased() == name } }
        return RunWork.proxies(among: given.merging(defaults) { first, _ in first }) { declared[$0] != nil }
    }

    /// Whether the Dockerfile may ask for the host's network. `network` comes from a flag or from werf.yaml.
    var allowsHostNetwork: Bool { hasNetworkEntitlement || image.network == "host" }

    /// Where files come from without `--from`.
    var context: ContentSource { image.docker == nil ? .context : .directory(ContentSource.mainDirectory) }

    /// werf's name for the image of a Dockerfile stage other than the target.
    func imageName(ofStage index: Int) -> String {
        image.name + (dockerfile.stages[index].name.map { "/stage/" + $0 } ?? "/stage\(index)")
    }

    func hasSecret(_ id: String) -> Bool { assumesCredentials || image.secrets.contains { $0.id == id } }

    /// The platform as digests have it: linux/amd64 stays out.
    var platformInDigests: String? { platform.nameInDigests }
}

/// What goes into digests for files of the build context. Paths and patterns are relative to the context.
package protocol ContextDigests: Sendable {
    /// werf's checksum for COPY and ADD of an unstaged image (Digests.md#unstaged-images).
    func unstagedChecksum(sources: [String]) throws -> String
    /// werf's SourcesChecksum of a staged image (Digests.md#staged-images): `globs` match or it is an error.
    func stagedChecksum(globs: [String]) throws -> String
    /// werf's SourcesChecksum of bind mounts of a staged image.
    func stagedChecksum(paths: [String]) throws -> String
    /// Names every file that the patterns take by path, mode and content, for the steps' own cache.
    func contentName(patterns: [String]) throws -> String
    /// The same of a `ContentSource.directory`.
    func contentName(directory: String, patterns: [String]) throws -> String
    /// Adds the same files to the hash of an input record.
    func addFiles(_ patterns: [String], to hasher: inout InputHasher) throws
}

extension ContextDigests {
    package func contentName(directory: String, patterns: [String]) throws -> String {
        throw StagingError(place: directory, reason: "only `weft docker build` has such a build context")
    }

    package func addFiles(_ patterns: [String], to hasher: inout InputHasher) throws {
        hasher.add(try contentName(patterns: patterns))
    }
}
