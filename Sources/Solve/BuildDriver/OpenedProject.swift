// A project as a command finds it: the repository, the files that count, and the checked configuration.
import BlobStore
import CommandSupport
import Digests
package import DockerfileFrontend
import FileTrees
import FoundationEssentials
package import Git
import Images
import Includes
package import Projects
import Reports
import SSH
import Sandbox
import SystemPackage
import Tasks
import TemplateRuntime

package struct OpenedProject {
    package let project: Project
    let repository: Repository
    package let files: ProjectFileSet
    package let tree: ProjectTree
    /// What is not in the commit.
    package let changes: SeenChanges
    /// The commit that contexts come from.
    package let commit: String
    let committed: CommitFiles
    let isVirtualMerge: Bool
    let isDevelopment: Bool
    /// Uncommitted changes in what images take are errors.
    let isChecked: Bool
    let history: ProjectHistory
    private let outputs: OutputFiles

    package var commitFacts: CommitFacts { CommitFacts(committed.commit) }

    static let hostPlatform = HostPlatforms.host

    /// `store`: where a command that has one keeps what it read.
    package static func open(_ flags: ProjectOpening, store: RepoOptions? = nil) throws -> OpenedProject {
        let opened = try read(flags, store: store)
        try opened.changes.settle()
        try flags.keepRendered(opened.project)
        opened.recordOutputs()
        return opened
    }

    /// After the command has written its files, so that later commands know them as weft's own.
    package func recordOutputs() { outputs.record() }

    /// The project, while git may still be looking for what is not committed: the caller settles `changes` before it acts.
    package static func read(_ flags: ProjectOpening, store: RepoOptions?) throws -> OpenedProject {
        let environment = ProcessInfo.processInfo.environment
        let repository = try repository(flags, store: store)
        let current = FilePath(FileManager.default.currentDirectoryPath)
        // werf or an older weft may have left the report, and recorded nothing.
        let written = flags.outputs + [flags.configRenderPath ?? "", BuildReportPath.standard]
        let outputs = OutputFiles(written.filter { !$0.isEmpty }.map { current.pushing(FilePath($0)) }, in: repository)
        // The loose mode reads configuration from the disk; contexts come from the commit all the same, as in werf.
        let isChecked = !flags.dev && !flags.looseGiterminism
        // Before git looks for changes: the store may be in the project. Opening the store reports a failure.
        if let store { try? Store.makeRootIgnoredByGit(FilePath(store.backendStoragePath)) }
        let changes = SeenChanges(repository, outputs: outputs)
        if isChecked { try changes.ask() }
        let commit =
            try flags.dev
            ? repository.devCommit(ignore: flags.devIgnore, outputs: outputs, branch: flags.devBranch)
            : repository.commit(repository.head)
        let cache = store.map { TreeCache(folder: NodeParts.hashesFolder(FilePath($0.backendStoragePath))) }
        let committed = try repository.files(of: commit.id, cache: cache) { Failure.note("Warning: \($0)") }
        let options = try options(flags, repository, environment)
        let facts = CommitFacts(commit)
        let (files, project) = try changes.reading { () throws -> (ProjectFileSet, Project) in
            let files = try Self.files(flags, options, repository, committed, changes, environment)
            let project = try ProjectReader.read(options, files: files, environment: environment, commit: facts)
            return (files, project)
        }
        let tree = ProjectTree.commit(committed, in: repository, changes: isChecked ? changes : nil)
        let history = ProjectHistory(
            repository, head: committed, files: files, changes: changes, configPath: project.configPath,
            options: options, environment: environment, cache: cache)
        return OpenedProject(
            project: project, repository: repository, files: files, tree: tree, changes: changes,
            commit: commit.id.hex, committed: committed, isVirtualMerge: flags.virtualMerge, isDevelopment: flags.dev,
            isChecked: isChecked, history: history, outputs: outputs)
    }

    static func repository(_ flags: ProjectOpening, store: RepoOptions? = nil) throws -> Repository {
        let directory = FilePath(flags.dir ?? FileManager.default.currentDirectoryPath)
        let host = SSHHost(environment: ProcessInfo.processInfo.environment, prompt: SSHHost.terminalPrompt) {
            Failure.note("Warning: \($0)")
        }
        let sshAgents = SSHAgents(
            keys: flags.sshKeys, host: host, projectDirectory: directory,
            secretFile: store.map { FilePath($0.backendStoragePath).appending("ssh-id") })
        return try Repository.discover(
            from: directory, workTree: flags.gitWorkTree.map { FilePath($0) }, git: GitProgram(sshAgents: sshAgents))
    }

    static func options(
        _ flags: ProjectOpening, _ repository: Repository, _ environment: [String: String]
    ) throws -> ProjectOptions {
        var options = ProjectOptions(hostPlatform: hostPlatform)
        let path = ProjectPath(
            currentDirectory: FileManager.default.currentDirectoryPath, workTree: repository.workTree.string,
            project: repository.projectPath)
        options.configPath = try flags.config.map { try path.fromProject($0, flag: "--config") }
        if let folder = flags.configTemplatesDir {
            options.templatesDirectory = try path.fromProject(folder, flag: "--config-templates-dir")
        }
        options.giterminismPath = flags.giterminismConfig
        options.looseGiterminism = flags.looseGiterminism
        options.usesLatestIncludes = flags.allowIncludesUpdate
        options.projectName = flags.projectName
        options.environmentName = flags.env
        options.platforms = flags.platform
        options.skipsImageSpec = flags.skipImageSpecStage
        options.forceStaged = ["1", "true", "yes"].contains(environment["WERF_FORCE_STAGED_DOCKERFILE"] ?? "")
        options.homeDirectory = environment["HOME"]
        options.sha256 = { Digests.BlobDigest(of: $0).hex }
        options.templateHost = SystemTemplateHost()
        options.projectDirectory = repository.projectDirectory.string
        options.pathInRepository = repository.projectPath
        options.limits = flags.configLimits
        options.werfVersion = flags.werfVersion
        // A file is read more than once.
        options.warn = DistinctWarnings { Failure.note("Warning: \($0)") }.warn
        if flags.debugTemplates { options.debug = { Failure.note($0) } }
        return options
    }

    /// The project's files and those of its includes.
    static func files(
        _ flags: ProjectOpening, _ options: ProjectOptions, _ repository: Repository, _ committed: CommitFiles,
        _ changes: SeenChanges, _ environment: [String: String]
    ) throws -> ProjectFileSet {
        let files = try ownFiles(flags, options, repository, committed, changes)
        guard
            let resolver = try IncludeResolver(
                files.others, options: options, remotes: repository.remotes,
                secret: { [environment] in try $0.bytes(environment: environment) })
        else { return files }
        let lock = try IncludesLock.required(in: files.others, options: options)
        // No remote is asked for a file that is not committed.
        try changes.settle()
        return files.including(try resolver.files(at: lock ?? resolver.latest()))
    }

    /// What giterminism allows is itself read from the commit.
    private static func ownFiles(
        _ flags: ProjectOpening, _ options: ProjectOptions, _ repository: Repository, _ committed: CommitFiles,
        _ changes: SeenChanges
    ) throws -> ProjectFileSet {
        if flags.looseGiterminism {
            return ProjectFileSet(all: GitProjectFiles(committed, in: repository, giterminism: .loose))
        }
        func files(allowing allows: (@Sendable (String) -> Bool)?, below roots: [String]? = nil) -> GitProjectFiles {
            GitProjectFiles(
                committed, in: repository, giterminism: .strict(allowsUncommitted: allows, isDevelopment: flags.dev),
                changes: changes, uncommittedRoots: roots)
        }
        let rules = try ProjectReader.readGiterminism(options, files(allowing: nil))
        return ProjectFileSet(under: rules) { files(allowing: $0, below: rules.uncommittedRoots) }
    }
}

/// The same questions under the same rules: nothing to translate.
extension GitProjectFiles: ProjectFiles {}

extension CommitFacts {
    fileprivate init(_ commit: Commit) {
        self.init(hash: commit.id.hex, humanDate: commit.time.human, unixDate: Int(commit.time.seconds))
    }
}
