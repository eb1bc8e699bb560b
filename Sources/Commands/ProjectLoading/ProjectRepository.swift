// The git part of a project: the commit that is built, its history, and what the work tree has beside it.
import BlobStore
package import BuildInputs
import CommandOptions
import CommandSupport
import Digests
package import DockerfileFrontend
import FileTrees
import FoundationEssentials
package import Git
import Includes
import Linux
import Projects
import Reports
import SSH
import Sandbox
import SystemPackage
import Tasks
import TemplateRuntime

package struct ProjectRepository {
    package let repository: Repository
    let committed: CommitFiles
    /// What is not in the commit.
    package let changes: SeenChanges
    package private(set) var history: ProjectHistory
    let outputs: OutputFiles
    let isVirtualMerge: Bool
    let isDevelopment: Bool
    /// `changes`, where those in what images take are errors.
    let forbiddenChanges: SeenChanges?
    /// Reads the same werf.yaml again, for a version of werf.
    private let readAgain: @Sendable (WerfVersion) throws -> (Project, ProjectHistory)

    package var tree: ProjectTree { .commit(committed, in: repository, changes: forbiddenChanges) }

    /// Reads werf.yaml, while git may still be looking for what is not committed.
    static func read(
        _ flags: ProjectOpening, store: RepoOptions?
    ) throws -> (git: ProjectRepository, files: ProjectFileSet, project: Project) {
        let environment = ProcessInfo.processInfo.environment
        let repository = try repository(flags, store: store)
        let current = FilePath(FileManager.default.currentDirectoryPath)
        // Before git looks for changes: the store may be in the project. Opening the store reports a failure.
        if let store { try? Store.makeRootIgnoredByGit(FilePath(store.backendStoragePath)) }
        let storePath = try store.flatMap {
            try path(ofStore: $0.backendStoragePath, in: repository, isDevelopment: flags.dev)
        }
        // werf may have left the report, and it records none.
        let written = flags.outputs + [flags.configRenderPath ?? "", BuildReportPath.standard]
        let outputs = OutputFiles(
            written.filter { !$0.isEmpty }.map { current.pushing(FilePath($0)) }, store: storePath, in: repository)
        // The loose mode reads configuration from the disk; contexts come from the commit all the same, as in werf.
        let isChecked = !flags.dev && !flags.looseGiterminism
        let changes = SeenChanges(repository, outputs: outputs)
        if isChecked { try changes.ask() }
        let commit =
            try flags.dev
            ? repository.devCommit(ignore: flags.devIgnore, outputs: outputs, branch: flags.devBranch)
            : repository.commit(repository.head)
        let cache = store.map { TreeCache(folder: Store.hashesDirectory(in: FilePath($0.backendStoragePath))) }
        let committed = try repository.files(of: commit.id, cache: cache)
        let options = try options(flags, repository, environment)
        let facts = CommitFacts(commit)
        let (files, project) = try changes.reading { () throws -> (ProjectFileSet, Project) in
            let files = try Self.files(flags, options, repository, committed, changes, environment)
            let project = try ProjectReader.read(options, files: files, environment: environment, commit: facts)
            return (files, project)
        }
        @Sendable func history(_ options: ProjectOptions) -> ProjectHistory {
            ProjectHistory(
                repository, head: committed, files: files, changes: changes, configPath: project.configPath,
                options: options, environment: environment, cache: cache)
        }
        let git = ProjectRepository(
            repository: repository, committed: committed, changes: changes, history: history(options), outputs: outputs,
            isVirtualMerge: flags.virtualMerge, isDevelopment: flags.dev, forbiddenChanges: isChecked ? changes : nil
        ) { version in
            var options = options
            options.werfVersion = version
            let project = try changes.reading {
                try ProjectReader.read(options, files: files, environment: environment, commit: facts)
            }
            return (project, history(options))
        }
        return (git, files, project)
    }

    mutating func project(following version: WerfVersion) throws -> Project {
        let (project, history) = try readAgain(version)
        self.history = history
        return project
    }

    /// From the top of the work tree. Nil for a store outside of it, and for one that holds the project, whose changes
    /// must still count.
    private static func path(ofStore store: String, in repository: Repository, isDevelopment: Bool) throws -> String? {
        guard let root = try? Kernel.realPath(FilePath(store)) else { return nil }
        var path = root
        guard path.removePrefix(repository.workTree) else { return nil }
        guard repository.projectDirectory.starts(with: root) else { return path.string }
        guard isDevelopment else { return nil }
        throw UsageError(
            "the store \(root) holds the project, so --dev would put other builds' layers into images: give the store a "
                + "directory of its own with --backend-storage-path")
    }

    static func repository(_ flags: ProjectOpening, store: RepoOptions? = nil) throws -> Repository {
        if let store { try StoreVersion.check(FilePath(store.backendStoragePath)) }
        let directory = FilePath(flags.dir ?? FileManager.default.currentDirectoryPath)
        let sshAgents = SSHAgents(
            ofCommand: flags.sshKeys, in: directory, store: store, variables: ProcessInfo.processInfo.environment)
        return try Repository.discover(
            from: directory, workTree: flags.gitWorkTree.map { FilePath($0) }, git: GitProgram(sshAgents: sshAgents))
    }

    static func options(
        _ flags: ProjectOpening, _ repository: Repository, _ environment: [String: String]
    ) throws -> ProjectOptions {
        var options = ProjectOptions(hostPlatform: HostPlatforms.host)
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
        options.forceStaged = BooleanVariable.forceStaged.isOn(in: environment)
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
    init(_ commit: Commit) {
        self.init(hash: commit.id.hex, humanDate: commit.time.human, unixDate: Int(commit.time.seconds))
    }
}
