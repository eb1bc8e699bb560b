// A project as a command finds it: its images, the files that count, and its git part if it has one.
package import BuildInputs
package import CommandOptions
import CommandSupport
package import DockerfileFrontend
import FileTrees
package import Git
import Images
package import Projects
package import SSH
import SystemPackage

package struct OpenedProject {
    package private(set) var project: Project
    /// Configuration, Dockerfiles and ignore files.
    package let files: ProjectFileSet
    /// The build contexts of `weft docker build`, by the names of `ContentSource.directory`.
    package let directories: [String: DirectorySpec]
    /// Has the other build contexts, and the secrets.
    package private(set) var caller: (any RemoteInputs)?
    package private(set) var docker: (any DockerBuildInputs)?
    /// The clones of remote repositories: in the project's repository, or else in the store.
    package let remotes: CloneStore
    package let sshAgents: SSHAgents?
    /// Nil for `weft docker build`.
    package private(set) var git: ProjectRepository?
    /// Set in a Docker build.
    package var dockerIdentity: (@Sendable () -> ImageLineage)?

    /// The commit that contexts come from; empty without git.
    package var commit: String { git?.committed.commit.id.hex ?? "" }

    /// The git remote without credentials, and the commit. Runs git. Each is empty where it is not known.
    package var revision: (source: String, commit: String) {
        if let identity = dockerIdentity?() { return (identity.source, identity.commit) }
        return (git.flatMap { CheckoutOrigin(of: $0.repository).url }?.publicText ?? "", commit)
    }

    package var commitFacts: CommitFacts {
        git.map { CommitFacts($0.committed.commit) } ?? CommitFacts(hash: "", humanDate: "", unixDate: 0)
    }

    /// One image, without git and without werf.yaml.
    package init(
        _ image: DockerfileImage, dockerfile: [UInt8], directories: [String: DirectorySpec], sshAgents: SSHAgents,
        clones: CloneStore, caller: (any RemoteInputs)?, docker: any DockerBuildInputs
    ) {
        self.docker = docker
        project = Project(name: Project.dockerName, images: [.dockerfile(image)])
        files = ProjectFileSet(all: OneFile(path: image.dockerfilePath, bytes: dockerfile))
        self.directories = directories
        self.sshAgents = sshAgents
        git = nil
        remotes = clones
        self.caller = caller
    }

    private init(_ project: Project, _ files: ProjectFileSet, _ git: ProjectRepository) {
        self.project = project
        self.files = files
        self.git = git
        remotes = git.repository.remotes
        directories = [:]
        sshAgents = git.repository.sshAgents
    }

    /// The werf.yaml of a repository.
    ///
    /// - Parameter store: where a command that has one keeps what it read.
    package static func open(_ flags: ProjectOpening, store: RepoOptions? = nil) throws -> OpenedProject {
        let opened = try read(flags, store: store)
        try opened.git?.changes.settle()
        try flags.keepRendered(opened.project)
        opened.recordOutputs()
        return opened
    }

    /// The same, while git may still be looking for what is not committed: the caller settles that before it acts.
    package static func read(_ flags: ProjectOpening, store: RepoOptions?) throws -> OpenedProject {
        let (git, files, project) = try ProjectRepository.read(flags, store: store)
        return OpenedProject(project, files, git)
    }

    /// Returns the project as if it stated `version`.
    package func following(_ version: WerfVersion) throws -> OpenedProject {
        var opened = self
        opened.project = try opened.git?.project(following: version) ?? project
        return opened
    }

    /// May run git.
    package func identity(of image: ProjectImage) -> ImageLineage {
        dockerIdentity?() ?? ImageLineage(project: project.name, image: image.name, commit: commit)
    }

    /// After the command has written its files, so that later commands know them as weft's own.
    package func recordOutputs() { git?.outputs.record() }

    /// Runs `body` as `SeenChanges.reading` does.
    package func reading<Value>(_ body: () throws -> Value) throws -> Value {
        guard let git else { return try body() }
        return try git.changes.reading(body)
    }
}

extension Project {
    /// What build records and learned durations call all builds by Docker's rules. No werf.yaml can have this name.
    package static let dockerName = "docker_build"

    /// False for a build by Docker's rules, which returns its images.
    package var hasRepo: Bool { name != Self.dockerName }
}

private struct OneFile: ProjectFiles {
    let path: String
    let bytes: [UInt8]

    func read(_ path: String) -> [UInt8]? { exists(path) ? bytes : nil }
    func exists(_ path: String) -> Bool { path == self.path }
    func isAnywhere(_ path: String) -> Bool { exists(path) }
    func isDirectory(_ path: String) -> Bool { false }
    func glob(_ pattern: String) -> [String] { [] }
    func list(under folder: String, suffix: String) -> [String] { [] }
}
