// Puts a build's frontend together: Dockerfiles, Stapel, and `imageSpec` on top of both.
import BlobStore
import CommandSupport
import Digests
import DockerfileFrontend
import Fetching
import FoundationEssentials
import ImageSpecFrontend
import Images
import Layers
import ProjectLoading
import Projects
import RebuildCauses
import Reports
import SSH
import Solver
import Stages
import StapelFrontend
import StapelStages
import Tasks

struct FrontendWiring {
    let opened: OpenedProject
    let environment: BuildEnvironment
    let reading: BuildSession.Reading
    let backend: BuildBackend
    let noCache: NoCache

    func frontend(_ mode: BuildRequest.Mode) throws -> any Frontend {
        let platforms = reading.images.platforms(builtOn: backend.buildPlatform)
        var source = try reading.sources.dockerfileFrontend(platforms: platforms, isDryRun: mode.isPlan)
        source.hasNetworkEntitlement = environment.entitlements.contains(.hostNetwork)
        source.runsSteps = mode == .build
        source.defaultAgent = backend.defaultAgent
        var stapel: [Int: StapelImage] = [:]
        for number in reading.images.indices { stapel[number] = reading.sources.images[number].stapel }
        let world = HostStapelWorld(
            git: reading.sources.mappings, sshAgents: opened.sshAgents, bases: source.bases, fetcher: backend.fetcher,
            imports: backend.importChecksums,
            patchChecker: backend.patchChecker,
            warnings: DistinctWarnings { [report = environment.report] in report(.warning($0)) })
        let stapelSource = try StapelSource(images: stapel, settings: stapelSettings(mode, platforms), world: world)
        let specified = SpecAppender(
            ProjectFrontend(dockerfiles: source, stapel: stapelSource, stapelImages: Set(stapel.keys)),
            specs: reading.specs,
            configs: mode == .build
                ? .read { [fetcher = backend.fetcher] in try await fetcher.config(of: $0) } : .dryRun)
        // werf can't read a local repo.
        guard opened.project.werfVersion.publishesAnchors, !environment.repos.isLocal else { return specified }
        return AnchorAppender(specified, targets: anchorTargets, warn: world.warnings.warn) {
            [source, reading] request, anchor in
            if reading.images[request.image].image.stapel == nil {
                try source.addInputs(of: request, to: &anchor)
            } else {
                try await stapelSource.addInputs(of: request, to: &anchor)
            }
        }
    }

    private var anchorTargets: [AnchorAppender.Target] {
        let flags = backend.fetcher.compression.map { ImageCompression(format: $0.format, level: $0.level) }
        return reading.images.map {
            AnchorAppender.Target($0.image, of: opened.project, platform: $0.target.platform, flags: flags)
        }
    }

    func stapelSettings(_ mode: BuildRequest.Mode, _ platforms: [ImagePlatforms]) -> StapelSettings {
        var settings = StapelSettings(
            project: opened.project.name, builder: "weft-" + Program.version,
            repo: environment.repos.name(of: opened.project),
            commit: opened.commitFacts, platforms: platforms)
        settings.noCache = noCache
        settings.hashesImportSources = environment.hashesImportSources
        settings.buildID = UUID().uuidString.lowercased()
        settings.currentDirectory = FileManager.default.currentDirectoryPath
        settings.homeDirectory = environment.variables["HOME"] ?? "/root"
        settings.proxies = environment.stepProxies
        settings.hasNetworkEntitlement = environment.entitlements.contains(.hostNetwork)
        settings.defaultAgent = backend.defaultAgent
        settings.cachePaths = backend.cachePaths
        settings.isDryRun = mode != .build
        settings.gitResults = reading.sources.gitResults
        let project = environment.repos.memoryName(of: opened.project)
        settings.lastBuildLabels = { [root = environment.store.root, reading] in
            (try? LastBuildInputs(root: root, project: project))?.read(reading.images[$0].memoryName)?.commitLabels
                ?? [:]
        }
        return settings
    }
}

private struct HostStapelWorld: StapelWorld {
    let git: any GitSources
    let sshAgents: SSHAgents?
    let bases: BaseImages
    let fetcher: LayerFetcher
    let imports: any ImportChecksums
    let patchChecker: PatchChecker
    let warnings: DistinctWarnings

    /// No agent is started for it.
    var sshAgent: String? { sshAgents?.id(at: []) }

    func image(named name: String, for platform: Platform) async throws -> BaseImage {
        try await bases.image(named: name, for: platform)
    }
    func id(named name: String, for platform: Platform) async throws -> BlobDigest {
        try await bases.id(named: name, for: platform)
    }
    func image(of stage: StageID) async throws -> BaseImage { try await fetcher.image(of: stage) }
    func config(of stage: StageID) async throws -> ImageConfig { try await fetcher.config(of: stage) }
    func warn(_ text: String) { warnings.warn(text) }
}
