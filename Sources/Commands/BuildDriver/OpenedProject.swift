// A project as a command finds it: its images, the files that count, and its git part if it has one.
import BuildInputs
import CommandSupport
import FileTrees
import FoundationEssentials
import Git
import Images
package import Projects
import SSH
import Sandbox
package import SystemPackage

package struct OpenedProject {
    package let project: Project
    /// Configuration, Dockerfiles and ignore files.
    let files: ProjectFileSet
    /// Where build contexts come from.
    let contexts: ContextSource.Origin
    private let directory: FilePath
    let sshAgents: SSHAgents?
    /// Nil for a plain directory.
    let git: ProjectRepository?

    static let hostPlatform = HostPlatforms.host

    /// The commit that contexts come from; empty without git.
    var commit: String { git?.committed.commit.id.hex ?? "" }

    package var commitFacts: CommitFacts {
        git.map { CommitFacts($0.committed.commit) } ?? CommitFacts(hash: "", humanDate: "", unixDate: 0)
    }

    /// The images of `project`, built from the files that are in `directory` now. No git is run.
    package init(_ project: Project, in directory: FilePath, sshKeys: [String] = [], store: RepoOptions) {
        (self.project, self.directory, contexts, git) = (project, directory, .directory(directory), nil)
        files = ProjectFileSet(all: GitProjectFiles(directory: directory))
        sshAgents = SSHAgents(ofCommand: sshKeys, in: directory, store: store)
    }

    private init(_ project: Project, _ files: ProjectFileSet, _ git: ProjectRepository) {
        (self.project, self.files, self.git, directory) = (project, files, git, git.repository.projectDirectory)
        (contexts, sshAgents) = (.commit(git.tree), git.repository.sshAgents)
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

    /// After the command has written its files, so that later commands know them as weft's own.
    package func recordOutputs() { git?.outputs.record() }

    /// The clones of remote repositories: in the project's repository, or else in the store.
    func remotes(store: FilePath) -> RemoteCache {
        git?.repository.remotes ?? RemoteCache(GitProgram(sshAgents: sshAgents), in: store, projectDirectory: directory)
    }

    /// Runs `body` as `SeenChanges.reading` does.
    func reading<Value>(_ body: () throws -> Value) throws -> Value {
        guard let git else { return try body() }
        return try git.changes.reading(body)
    }
}

extension SSHAgents {
    /// - Parameter keys: the values of `--ssh-key`.
    convenience init(ofCommand keys: [String], in directory: FilePath, store: RepoOptions?) {
        let host = SSHHost(environment: ProcessInfo.processInfo.environment, prompt: SSHHost.terminalPrompt) {
            Failure.note("Warning: \($0)")
        }
        self.init(
            keys: keys, host: host, projectDirectory: directory,
            secretFile: store.map { FilePath($0.backendStoragePath).appending("ssh-id") })
    }
}
