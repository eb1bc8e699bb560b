// What the Stapel frontend is told of the build, and what it asks the world for.
package import Digests
package import FileTrees
package import Images
package import Projects
package import Stages
package import StapelStages

package struct StapelSettings: Sendable {
    package var project: String
    /// `weft-VERSION`.
    package var builder: String
    package var repo: String
    package var commit: CommitFacts
    /// By image number.
    package var platforms: [ImagePlatforms]
    package var noCache = NoCache.nothing
    /// `WERF_EXPERIMENTAL_IMPORT_BY_SOURCE_IMAGE_TAG`: imports count by their source and not by its files.
    package var hashesImportSources = false
    /// Differs in every build.
    package var buildID = ""
    /// Where a relative `fromPath`, and one that begins with `~`, start.
    package var currentDirectory = "/"
    package var homeDirectory = "/"
    /// Those of Docker's config, which werf's containers get too.
    package var proxies: [String: String] = [:]
    /// The caller has passed `--allow network.host`.
    package var hasNetworkEntitlement = false
    package var defaultAgent = DefaultAgentUse.anyHost
    /// A `fromPath` at or below one of these is only a cache.
    package var cachePaths: [String] = []
    /// Nothing is built, so no base image and no config is read.
    package var isDryRun = false
    /// What earlier builds learned from git.
    package var gitResults: StoredTexts?
    /// For a dry run: by image number, the labels with the commits that it had in this host's last build.
    package var lastBuildLabels: @Sendable (Int) -> [String: String] = { _ in [:] }

    package init(project: String, builder: String, repo: String, commit: CommitFacts, platforms: [ImagePlatforms]) {
        self.project = project
        self.builder = builder
        self.repo = repo
        self.commit = commit
        self.platforms = platforms
    }
}

package protocol StapelWorld: Sendable {
    var git: any GitSources { get }
    var imports: any ImportChecksums { get }
    var patchChecker: PatchChecker { get }
    /// Names the SSH agent; nil without one.
    var sshAgent: String? { get }

    /// An image of a registry, or `REPO:TAG` of a stage.
    func image(named name: String, for platform: Platform) async throws -> BaseImage
    /// What `fromLatest` hashes.
    func id(named name: String, for platform: Platform) async throws -> BlobDigest
    func image(of stage: StageID) async throws -> BaseImage
    func config(of stage: StageID) async throws -> ImageConfig
    func warn(_ text: String)
}

extension StapelSettings {
    func mount(_ mount: StapelMount, of image: StapelImage, for platform: Platform) -> RunMount {
        switch mount.source {
        case .temporaryDirectory:
            // Images that have a stage in common have the same base, and so the same mount. An image that is built on
            // another has another base, and does not get that one's files.
            let base =
                switch image.base {
                case .scratch: "scratch"
                case .image(let name), .external(let name): name
                }
            return .cache(
                id: ["tmp_dir \(project) \(mount.to)", platform.description, base].joined(separator: "\n"), from: nil,
                source: "/", target: mount.to, sharing: .temporary, readOnly: false, mode: 0o1777, uid: nil, gid: nil)
        case .buildDirectory:
            // Platforms are built at the same time, and a werf.yaml has no way to keep their files apart.
            let suffix = platform.nameInDigests.map { "\n" + $0 } ?? ""
            return .cache(
                id: "build_dir \(project) \(mount.to)" + suffix, from: nil, source: "/", target: mount.to,
                sharing: .shared, readOnly: false, mode: nil, uid: nil, gid: nil)
        case .path(let written): return self.mount(ofPath: written, at: mount.to)
        }
    }

    /// What a `fromPath` stands for: a path of this host, or a cache.
    package func mount(ofPath written: String, at target: String) -> RunMount {
        let isInHome = written == "~" || written.hasPrefix("~/")
        let path = isInHome ? homeDirectory + written.dropFirst() : written
        return .hostPath(path: PathText.absolute(path, from: currentDirectory), target: target, build: buildID)
            .replacingHostPath(in: cachePaths)
    }
}
