// An image that werf.yaml describes without a Dockerfile, as one name of one document asks for it.
package import Images
package import Stages

package struct StapelImage: Sendable, Equatable {
    package enum Base: Sendable, Hashable {
        case scratch
        /// An image of this project, of either kind.
        case image(String)
        /// A registry reference as werf hashes it.
        case external(String)
    }

    package enum Builder: Sendable, Hashable {
        case shell
        case ansible
    }

    /// "" for the nameless image.
    package var name: String
    package var final = true
    /// The image's own cache version, or the project's: one replaces the other.
    package var cacheVersion = ""
    /// Never empty in a project that was read.
    package var platforms: [Platform] = []
    package var base: Base
    package var fromLatest = false
    package var fromCacheVersion = ""
    /// `disableGitAfterPatch`, which `artifact` implies.
    package var disablesGitAfterPatch = false
    /// Local mappings, then remote ones.
    package var git: [GitMapping] = []
    package var builder = Builder.shell
    /// `cacheVersion` of `shell` or `ansible`.
    package var builderCacheVersion = ""
    package var scripts: [UserStage: StageScript] = [:]
    package var mounts: [StapelMount] = []
    package var imports: [StapelImport] = []
    package var dependencies: [StapelDependency] = []
    package var docker: DockerDirectives?
    package var network: String?
    package var secrets: [Secret] = []
    /// Merged with the project's; nil with `--skip-image-spec-stage`.
    package var imageSpec: ImageSpec?
    /// The image's own, or else the project's.
    package var compression: ImageCompression?
    package var werfVersion = WerfVersion.two
    package var location: ConfigLocation

    package init(name: String, base: Base, location: ConfigLocation) {
        self.name = name
        self.base = base
        self.location = location
    }

    /// The project's images that are built before it, each once: its base, its import sources, its dependencies.
    package var needs: [String] {
        var names: [String] = []
        if case .image(let name) = base { names.append(name) }
        for item in imports { if case .image(let name) = item.source { names.append(name) } }
        var seen: Set<String> = []
        return (names + dependencies.map(\.image)).filter { seen.insert($0).inserted }
    }
}

package enum UserStage: String, Sendable, Hashable, CaseIterable {
    case beforeInstall, install, beforeSetup, setup
}

/// What `shell` or `ansible` says about one user stage.
package struct StageScript: Sendable, Hashable {
    /// Shell commands as written, or each top-level Ansible task as Go's compact JSON.
    package var commands: [String]
    /// `<stage>CacheVersion`.
    package var cacheVersion: String
    package var location: ConfigLocation

    package init(commands: [String], cacheVersion: String = "", location: ConfigLocation) {
        self.commands = commands
        self.cacheVersion = cacheVersion
        self.location = location
    }
}

package struct StapelMount: Sendable, Hashable {
    package enum Source: Sendable, Hashable {
        case temporaryDirectory
        case buildDirectory
        /// `fromPath`, cleaned; it may be relative or begin with `~`.
        case path(String)
    }

    package var source: Source
    /// Absolute and cleaned.
    package var to: String

    package init(source: Source, to: String) {
        self.source = source
        self.to = to
    }
}

/// The `docker` section. Texts are as werf hashes them; empty where nothing was written.
package struct DockerDirectives: Sendable, Hashable {
    package struct Command: Sendable, Hashable {
        /// A string as written; a list as `["a", "b"]`, without escaping.
        package var text: String
        /// The items of a list; nil for a string.
        package var items: [String]?

        package init(text: String = "", items: [String]? = nil) {
            self.text = text
            self.items = items
        }
    }

    package var volumes: [String] = []
    package var expose: [String] = []
    package var environment: [String: String] = [:]
    package var labels: [String: String] = [:]
    /// The empty list where only ENTRYPOINT was written.
    package var command = Command()
    package var entrypoint = Command()
    package var workingDirectory = ""
    package var user = ""
    package var healthcheck = ""
    package var hasExactValues = false
    package var location: ConfigLocation

    package init(location: ConfigLocation) { self.location = location }
}
