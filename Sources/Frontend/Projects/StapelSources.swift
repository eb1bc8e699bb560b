// Where a Stapel image takes files and values from: git repositories and other images.
package import Stages

/// Which files are taken, and where they go. All paths are cleaned, and all of it enters werf's digests.
package struct FileMapping: Sendable, Hashable {
    /// Absolute, in the repository or the source image.
    package var add: String
    /// Absolute, in the image.
    package var to: String
    /// Globs relative to `add`.
    package var includePaths: [String] = []
    /// The written ones, then the automatic ones.
    package var excludePaths: [String] = []
    package var owner = ""
    package var group = ""

    package init(add: String, to: String) {
        self.add = add
        self.to = to
    }
}

package struct GitMapping: Sendable, Hashable {
    /// Nil: the project's repository.
    package var remote: GitRemote?
    package var files: FileMapping
    /// Globs relative to `add`.
    package var stageDependencies: [UserStage: [String]] = [:]
    package var location: ConfigLocation

    package init(remote: GitRemote? = nil, files: FileMapping, location: ConfigLocation) {
        self.remote = remote
        self.files = files
        self.location = location
    }
}

package struct GitRemote: Sendable, Hashable {
    package enum Revision: Sendable, Hashable {
        case defaultBranch
        case branch(String)
        case tag(String)
        case commit(String)
    }

    package struct BasicAuth: Sendable, Hashable {
        package var username: String
        package var password: Secret

        package init(username: String, password: Secret) {
            self.username = username
            self.password = password
        }
    }

    package var url: String
    /// werf's name for it, `group/project`.
    package var name: String
    package var revision: Revision
    package var basicAuth: BasicAuth?

    /// `name` for messages: that of `https://user:password@host/repo` begins with the password.
    package var displayName: String { name.split(separator: "@").last.map(String.init) ?? "" }

    package init(url: String, name: String, revision: Revision) {
        self.url = url
        self.name = name
        self.revision = revision
    }
}

/// Where among the user stages an import or a dependency stands.
package enum ImportPosition: Sendable, Hashable, CaseIterable {
    case beforeInstall, afterInstall, beforeSetup, afterSetup
}

package struct StapelImport: Sendable, Hashable {
    package enum Source: Sendable, Hashable {
        case image(String)
        case external(String)
    }

    package var source: Source
    /// The source was named with `artifact:`, which werf's id of the import tells apart.
    package var namesArtifact = false
    /// Nil: the source's last stage.
    package var stage: UserStage?
    package var position: ImportPosition
    package var files: FileMapping
    package var location: ConfigLocation

    package init(source: Source, position: ImportPosition, files: FileMapping, location: ConfigLocation) {
        self.source = source
        self.position = position
        self.files = files
        self.location = location
    }
}

package struct StapelDependency: Sendable, Hashable {
    package struct Import: Sendable, Hashable {
        package var type: Dependency.ImportType
        package var targetEnv: String

        package init(type: Dependency.ImportType, targetEnv: String) {
            self.type = type
            self.targetEnv = targetEnv
        }
    }

    package var image: String
    package var position: ImportPosition
    package var imports: [Import]

    package init(image: String, position: ImportPosition, imports: [Import]) {
        self.image = image
        self.position = position
        self.imports = imports
    }
}
