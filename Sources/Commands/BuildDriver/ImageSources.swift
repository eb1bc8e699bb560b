// Everything that reads the project for the images of one build.
import BlobStore
import BuildInputs
import CommandOptions
import CommandSupport
package import DockerfileFrontend
import Fetching
import FileTrees
import FoundationEssentials
import Git
import GitMappings
import Linux
package import ProjectLoading
package import Projects
import Registry
import Reports
import SSH
package import Stages
import StapelStages
import SystemPackage

package struct ImageSources {
    /// With `--backend-network`.
    let images: [ProjectImage]
    let inputs: InputTable
    let dockerfiles: ImageTable
    let mappings: any GitSources
    /// What earlier builds learned from git.
    let gitResults: StoredTexts
    private let opened: OpenedProject
    private let environment: BuildEnvironment

    package init(
        _ images: [ProjectImage], of opened: OpenedProject, _ environment: BuildEnvironment, noCache: NoCache = .nothing
    ) throws {
        let directory = Store.hashesDirectory(in: environment.store.root)
        let hashes = try environment.openBlobHashes()
        if noCache != .nothing { environment.remotes.ignoreCache() }
        var hasher = TreeHasher(
            threadCount: ProcessInfo.processInfo.activeProcessorCount, index: FileIndex(cacheDirectory: directory))
        hasher.skipsFolder = ContainedStores.isStore
        environment.recordTap.hideProxyPasswords(ProxyPasswords.spellings(in: images.flatMap(\.argumentEntries)))
        self.opened = opened
        self.environment = environment
        self.images = images.map { environment.backendNetwork?.given(to: $0) ?? $0 }
        inputs = InputTable(
            images.map { InputTable.Image($0, opened.files) },
            commit: opened.git?.tree, directories: opened.directories,
            hashes: hashes, hasher: hasher, downloads: environment.remotes,
            repositories: AddedRepositories(
                opened.remotes, threads: environment.threads, scratch: environment.remotes.makeDirectory),
            sshAgents: opened.sshAgents, environment: environment.variables,
            requested: opened.caller.map { RequestedInputs($0, onSecret: environment.recordTap.hide) })
        gitResults = StoredTexts(path: directory.appending("mappings"))
        mappings =
            try opened.git?.mappingSources(
                opened.project.meta, contexts: inputs.gitContexts, on: environment.threads,
                environment: environment.variables,
                results: gitResults) ?? NoRepository()
        dockerfiles = ImageTable(
            images: self.images, files: opened.files, inputs: inputs, noCache: noCache,
            hostProxies: environment.stepProxies)
    }

    var hasStapel: Bool { images.contains { $0.stapel != nil } }

    /// Throws for a secret that can't be had, and for a stage of `--no-cache-filter` that no image has. Docker accepts such a
    /// stage, so its commands only warn.
    func check() throws {
        try inputs.checkSecrets()
        do {
            try dockerfiles.checkNoCache(others: hasStapel ? StageKind.allCases.map(\.rawValue) : [])
        } catch let error as BuildingError where opened.git == nil { environment.report(.warning("\(error)")) }
    }

    /// Asks for the passphrases that steps may need, before any step prints; gives warnings.
    func prepareSSH() -> [String] {
        if hasStapel { inputs.sshAgents?.standard?.askForPassphrases() }
        return dockerfiles.prepareSSH()
    }

    package func dockerfileFrontend(platforms: [ImagePlatforms], isDryRun: Bool = false) throws -> ProjectSource {
        let project = opened.project
        let publisher = PublisherInfo(
            project: project.name, builder: "weft-" + Program.version, commit: opened.commit,
            repo: environment.repos.name(of: project))
        let recordless = opened.git.map { git in
            RecordlessCheck(
                images: project.images, history: git.history,
                stored: StoredKeys(path: Store.hashesDirectory(in: environment.store.root).appending("current-stages")),
                network: environment.backendNetwork?.rawValue)
        }
        return ProjectSource(
            images: dockerfiles,
            bases: try environment.repos.bases(of: project, isDryRun: isDryRun, check: environment.baseCheck),
            platforms: platforms,
            hasFromStage: try opened.git != nil
                && (project.werfVersion.hasFromStages || BuildEnvironment.isSecondVersion(environment.variables)),
            publisher: publisher, recordless: recordless, docker: opened.docker)
    }
}

extension InputTable.Image {
    fileprivate init(_ image: ProjectImage, _ files: ProjectFileSet) {
        self.init(
            name: image.name, place: image.location.description, secrets: image.secrets,
            context: image.dockerfile.flatMap { image in
                guard image.docker == nil else { return nil }
                return { @Sendable in try ContextSpec(of: image, files) }
            })
    }
}

private struct NoRepository: GitSources {
    func open(_ mapping: GitMapping) throws -> any MappedFiles {
        throw BuildingError("\(mapping.location): `git` needs a project that is in a git repository")
    }

    func isAncestor(_ question: AncestryQuestion) -> Bool { false }
}
