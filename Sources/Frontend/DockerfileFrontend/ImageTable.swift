// What is known of the images of a build on this node: contexts, secrets, ignore rules; made when first asked for.
import Digests
package import DockerfileStages
import Dockerfiles
package import Fetching
package import FileTrees
package import GitMappings
import GoCompat
package import Projects
package import SSH
import Stages
package import StapelStages
import Synchronization

/// The images of one build by their number; an image stands there once for each of its platforms.
package final class ImageTable: Sendable {
    let images: [ProjectImage]
    private let tree: ProjectTree
    private let files: ProjectFileSet
    let hashes: BlobHashes
    let mappings: MappingSources
    private let hasher: TreeHasher
    private let environment: [String: String]
    let remotes: RemoteFiles
    let noCache: NoCache
    let sshAgents: SSHAgents?
    let withholdsSSHAgents = Mutex(false)
    /// By name: the platforms of an image share its context.
    private let contexts = Mutex<[String: ImageContext]>([:])
    private let ahead = Mutex<[Int: NameAhead]>([:])
    /// By path: many images may be targets of one file, and each is asked for more than once.
    private let dockerfiles = Mutex<[[UInt8]: Dockerfile]>([:])

    package init(
        images: [ProjectImage], tree: ProjectTree, files: ProjectFileSet, hashes: BlobHashes,
        hasher: TreeHasher, environment: [String: String], remotes: RemoteFiles, mappings: MappingSources,
        noCache: NoCache = .nothing, sshAgents: SSHAgents? = nil
    ) {
        self.images = images
        self.tree = tree
        self.files = files
        self.hashes = hashes
        self.hasher = hasher
        self.environment = environment
        self.remotes = remotes
        self.mappings = mappings
        self.noCache = noCache
        self.sshAgents = sshAgents
        files.dockerfiles.expect(Set(images.compactMap(\.dockerfile).map(\.dockerfilePath)).sorted())
    }

    package var git: any GitSources { mappings }

    package var gitResults: StoredTexts? { mappings.results }

    /// Files of commits that steps take in place of their image's context.
    package var gitContexts: GitContexts { mappings.contexts }

    /// A name, and the sources that must be committed for it to be true.
    struct NameAhead: Sendable {
        /// The build platform may change when the nodes of a mesh are known.
        let platforms: ImagePlatforms
        let rule: NameRule
        let inputs: BlobDigest
        let isRevised: Bool
        /// Those of werf's checksums, and those of the input hash.
        let sources: [[String]]
        let patterns: [[String]]
    }

    func keep(_ name: NameAhead, of number: Int) { ahead.withLock { $0[number] = name } }
    func nameAhead(of number: Int) -> NameAhead? { ahead.withLock { $0[number] } }

    /// A table of one image, on the files of another commit.
    func table(of image: DockerfileImage, tree: ProjectTree, files: ProjectFileSet) -> ImageTable {
        ImageTable(
            images: [.dockerfile(image)], tree: tree, files: files, hashes: hashes, hasher: hasher,
            environment: environment,
            remotes: remotes, mappings: mappings)
    }

    package subscript(number: Int) -> ProjectImage { images[number] }

    /// Throws for a Stapel image, which has neither a Dockerfile nor a context.
    func image(_ number: Int) throws -> DockerfileImage {
        guard let image = images[number].dockerfile else {
            throw BuildingError("\(images[number].location): the image \(images[number].displayName) has no Dockerfile")
        }
        return image
    }

    private var dockerfileNumbers: [Int] { images.indices.filter { images[$0].dockerfile != nil } }

    func context(of number: Int) throws -> ImageContext {
        let name = images[number].name
        if let known = contexts.withLock({ $0[name] }) { return known }
        let made = try makeContext(image(number))
        return contexts.withLock { contexts in
            if let known = contexts[name] { return known }
            contexts[name] = made
            return made
        }
    }

    var ignoreFiles: IgnoreFiles { IgnoreFiles(files) }

    /// Digests count a Dockerfile in the context even where it is ignored; the files for COPY leave it out then.
    private func makeContext(_ image: DockerfileImage) throws -> ImageContext {
        let patterns = try ignoreFiles.patterns(of: image)
        let isIgnored = image.isDockerfileInContext && patterns.matchesOnlyEqualDepth(image.dockerfile)
        let exact = isIgnored ? try IgnorePatterns(patterns.texts + ["!" + image.dockerfile]) : patterns
        let context = ImageContext(
            image, tree: tree, ignore: patterns, digestIgnore: exact, hashes: hashes, hasher: hasher)
        do {
            try context.checkAddedFiles()
        } catch let error as FileTreeError {
            throw BuildingError("\(image.location): \(error)")
        }
        return context
    }

    func dockerfilePath(_ number: Int) -> String { images[number].dockerfile?.dockerfilePath ?? "" }

    /// The parsed Dockerfile of an image.
    func dockerfile(_ number: Int) throws -> Dockerfile {
        let path = try image(number).dockerfilePath
        if let known = dockerfiles.withLock({ $0[Array(path.utf8)] }) { return known }
        guard let bytes = try files.dockerfiles.read(path) else {
            throw BuildingError(
                "\(images[number].location): the Dockerfile \(path) was not found in the project git repository")
        }
        let parsed = try Dockerfile.parse(bytes, name: path)
        dockerfiles.withLock { $0[Array(path.utf8)] = parsed }
        return parsed
    }

    /// Whether a FROM of the image's Dockerfile has `--platform`.
    package func namesPlatforms(image: Int) -> Bool {
        guard images[image].dockerfile != nil, let stages = try? dockerfile(image).stages else { return false }
        return stages.contains { $0.platform != nil }
    }

    /// Of the images' Dockerfiles and ignore files, each file once. The build reports why one can't be read.
    package var warnings: [String] {
        let numbers = Dictionary(dockerfileNumbers.map { (dockerfilePath($0), $0) }) { first, _ in first }
        return numbers.sorted { $0.key < $1.key }.flatMap { (try? dockerfile($0.value))?.warnings ?? [] }
            .map(\.description) + ignoreFiles.warnings(of: images.compactMap(\.dockerfile))
    }

    /// Throws when `--no-cache-filter` names a stage that no image has.
    package func checkNoCache() throws {
        guard case .stages(let wanted) = noCache, !wanted.isEmpty else { return }
        var names = Set(try dockerfileNumbers.flatMap { try dockerfile($0).stages.compactMap(\.name) })
        if images.contains(where: { $0.stapel != nil }) { names.formUnion(StageKind.allCases.map(\.rawValue)) }
        guard let unknown = wanted.subtracting(names.map { $0.lowercased() }).min() else { return }
        throw BuildingError(
            "--no-cache-filter: no image of this build has a stage \"\(unknown)\"; "
                + (names.isEmpty
                    ? "their Dockerfiles have no named stage: write FROM IMAGE AS NAME, or use --no-cache"
                    : "their stages are: \(names.sorted().joined(separator: ", "))"))
    }

    /// Throws when a secret of an image can't be had: asked before anything is built, as werf does.
    package func checkSecrets() throws {
        for image in images {
            for secret in image.secrets {
                do throws(BuildingError) {
                    try check(secret)
                } catch {
                    throw BuildingError("\(image.location): \(error)")
                }
            }
        }
    }

    private func check(_ secret: Secret) throws(BuildingError) {
        switch secret.source {
        case .value: return
        case .environment(let name):
            guard environment[name] == nil else { return }
            throw BuildingError("secret \(secret.id): the environment variable \(name) is not set")
        case .file(let path): try SecretFile.check(path, id: secret.id)
        }
    }

    /// The bytes of a secret; nil when the image has none with that id.
    func secret(_ id: String, of number: Int) throws -> [UInt8]? {
        try images[number].secrets.first { $0.id == id }?.bytes(environment: environment)
    }
}
