// What the steps of a build read beside layers, whichever frontend made them: files, secrets and SSH agents.
import BlobStore
package import Digests
package import Fetching
package import FileTrees
package import SSH
package import Stages
import Synchronization
package import SystemPackage
import Tasks

/// Images go by their number in the build; an image stands there once for each of its platforms. Calls block.
package final class InputTable: Sendable {
    package struct Image: Sendable {
        let name: String
        /// Where it is defined, for messages.
        let place: String
        let secrets: [Secret]
        let context: (@Sendable () throws -> ContextSpec)?

        /// - Parameter context: called at the first use; nil for an image without a build context.
        package init(name: String, place: String, secrets: [Secret], context: (@Sendable () throws -> ContextSpec)?) {
            self.name = name
            self.place = place
            self.secrets = secrets
            self.context = context
        }
    }

    /// Nil without a commit.
    package let source: ContextSource?
    package let gitContexts = GitContexts()
    package let sshAgents: SSHAgents?
    /// Nil unless the build is a remote caller's.
    package let requested: RequestedInputs?
    private let downloads: RemoteFiles
    private let hasher: TreeHasher
    private let images: [Image]
    private let directories: Mutex<[String: DirectoryContext]>
    private let hashes: BlobHashes
    private let repositories: AddedRepositories
    private let environment: [String: String]
    /// By name: the platforms of an image share its context.
    private let contexts: [String: OnceValue<ContextTree>]

    /// - Parameter directories: by the names of `ContentSource.directory`.
    package init(
        _ images: [Image], commit: ProjectTree?, directories: [String: DirectorySpec], hashes: BlobHashes,
        hasher: TreeHasher, downloads: RemoteFiles, repositories: AddedRepositories, sshAgents: SSHAgents?,
        environment: [String: String], requested: RequestedInputs? = nil
    ) {
        self.requested = requested
        self.hasher = hasher
        source = commit.map { ContextSource($0, hashes: hashes, hasher: hasher) }
        self.directories = Mutex(directories.mapValues { DirectoryContext($0, hasher: hasher) })
        self.images = images
        self.hashes = hashes
        self.downloads = downloads
        self.repositories = repositories
        self.sshAgents = sshAgents
        self.environment = environment
        contexts = Dictionary(images.map { ($0.name, OnceValue()) }) { first, _ in first }
    }

    package func context(of number: Int) throws -> ContextTree {
        let image = images[number]
        guard let source, let spec = image.context, let context = contexts[image.name] else {
            throw BuildingError("\(image.place): the image has no build context")
        }
        return try context.value {
            let spec = try spec()
            do {
                return try source.open(spec)
            } catch let error as FileTreeError {
                throw BuildingError("\(image.place): \(error)")
            }
        }
    }

    /// The first directory of a name stays: the keys of steps were made of its files.
    package func add(_ directory: DirectorySpec, as name: String) {
        directories.withLock { if $0[name] == nil { $0[name] = DirectoryContext(directory, hasher: hasher) } }
    }

    /// The sources of `work` that the ignore file of a directory excludes.
    package func excludedSources(of work: StageWork, image: Int) -> [String] {
        work.contextKeys.flatMap { key -> [String] in
            guard case .directory(let name, let patterns) = key,
                let directory = try? directory(name, of: StageIndex(image: image, number: 0))
            else { return [] }
            return patterns.filter(directory.excludes)
        }
    }

    /// Gets from a remote caller what the steps of an image read; see `RequestedInputs.request`.
    package func request(for works: [StageWork], tokens: [String], of image: Int) async throws -> RequestedInputs
        .Granted?
    {
        try await requested?.request(
            for: works, tokens: tokens, of: image, known: directories.withLock { Set($0.keys) }, hasher: hasher)
    }

    /// Of a repository that was added and fetched.
    package func commit(of source: RepositorySource) -> String? { repositories.commit(of: source) }

    /// Makes a repository of ADD the files of `ContextKey.git(use.source.id)`.
    ///
    /// - Parameter isNeeded: fetches it now; otherwise that is done when a step asks for it.
    package func add(_ use: RepositoryUse, of image: Int, isNeeded: Bool) async throws {
        let token = images[image].secrets.first { $0.id == use.source.tokenSecret }
        try await repositories.add(use, to: gitContexts, isNeeded: isNeeded) { [environment, requested] in
            try use.source.tokenSecret.flatMap { requested?.secret($0) } ?? token?.bytes(environment: environment)
        }
    }

    /// Names what the URL of an ADD holds now.
    package func digest(ofDownload url: String, image: Int) async throws -> BlobDigest {
        try await downloads.digest(of: url) { try secret($0, of: StageIndex(image: image, number: 0)) }
    }

    private func download(_ remote: RemoteFile, for stage: StageIndex) async throws -> FetchedFile {
        try await downloads.file(remote.url, checksum: remote.checksum) { try secret($0, of: stage) }
    }

    /// Throws when a secret of an image can't be had: asked before anything is built, as werf does.
    package func checkSecrets() throws {
        for image in images {
            for secret in image.secrets {
                do {
                    try secret.check(environment: environment)
                } catch { throw BuildingError("\(image.place): \(error)") }
            }
        }
    }

    /// The paths that a key takes of a build context, each with bytes that differ when its content or mode does. The path
    /// of a directory ends in a slash.
    package func fileIDs(of key: ContextKey, image: Int) throws -> [(path: [UInt8], id: [UInt8])] {
        switch key {
        case .sources(let patterns): try context(of: image).fileIDs(patterns)
        case .directory(let name, let patterns):
            try directory(name, of: StageIndex(image: image, number: 0)).fileIDs(patterns)
        case .git, .download: throw Self.notAContext(key)
        }
    }

    /// The sources for which `work` fails when it runs.
    package func missingSources(of work: StageWork, image: Int) throws -> [String] {
        try images[image].context == nil ? [] : context(of: image).missingSources(of: work)
    }

    /// What to do about `sources`, which the context of `image` lacks, when git ignores one of them.
    package func ignoredSourceHint(_ sources: [String], image: Int) -> String? {
        sources.isEmpty ? nil : try? context(of: image).ignoredSourceHint(sources)
    }

    /// Everything that the stage of `order` reads, for a node that can't.
    package func shipment(for order: ExecRequest) async throws -> RequestFiles {
        var shipment = try contexts(for: order)
        for remote in order.work.remoteFiles {
            shipment.add(try await shipped(remote, for: order), in: [], as: .download(url: remote.url))
        }
        shipment.secrets = try secrets(for: order)
        return shipment
    }

    // Inlined into an async function, these two crash the optimizer of Swift 6.3.1.
    @inline(never) private func contexts(for order: ExecRequest) throws -> RequestFiles {
        var shipment = RequestFiles()
        for key in order.work.contextKeys {
            let (files, folders) =
                switch key {
                case .sources(let patterns): try SelectedFiles(patterns, of: context(of: order.stage.image)).shipped()
                case .directory(let name, let patterns): try directory(name, of: order.stage).shipped(patterns)
                case .git(let id): try gitContexts.context(id).shipped(hashes)
                case .download: throw Self.notAContext(key)
                }
            shipment.add(files, in: folders, as: key)
        }
        return shipment
    }

    @inline(never) private func secrets(for order: ExecRequest) throws -> [ShippedSecret] {
        try order.work.secretIDs.compactMap { id in
            try secret(id, of: order.stage).map { ShippedSecret(id: id, bytes: $0) }
        }
    }

    private func shipped(_ remote: RemoteFile, for order: ExecRequest) async throws -> [ShippedFile] {
        let fetched: FetchedFile
        do {
            fetched = try await download(remote, for: order.stage)
        } catch  where !(error is CancellationError) {
            throw BuildingError("\(order.title.place): \(error)")
        }
        let folder = AddedFiles(project: fetched.folder, context: "", paths: [""])
        return try folder.files().map { file in
            let entry = ContextEntry(path: file.path, kind: .file, digest: fetched.digest, modified: fetched.modified)
            return ShippedFile(entry: entry, source: .onDisk(file, folder))
        }
    }

    private func directory(_ name: String, of stage: StageIndex) throws -> DirectoryContext {
        guard let directory = directories.withLock({ $0[name] }) ?? requested?.directory(name, of: stage.image) else {
            throw BuildingError("there is no build context \"\(name)\"")
        }
        return directory
    }

    /// On this host a download is read through `file(_:of:into:)`.
    private static func notAContext(_ key: ContextKey) -> BuildingError {
        BuildingError("\(key) is not a build context")
    }
}

extension InputTable: StageInputs {
    package func snapshot(of stage: StageIndex, _ key: ContextKey) throws -> ContextSnapshot {
        switch key {
        case .sources(let patterns): try SelectedFiles(patterns, of: context(of: stage.image)).snapshot
        case .directory(let name, let patterns): try self.directory(name, of: stage).snapshot(patterns)
        case .git(let id): try gitContexts.context(id).snapshot(hashes)
        case .download: throw Self.notAContext(key)
        }
    }

    package func contextName(of stage: StageIndex, _ key: ContextKey) throws -> String {
        switch key {
        case .sources(let patterns): try context(of: stage.image).name(of: patterns)
        case .directory(let name, let patterns): try directory(name, of: stage).name(of: patterns)
        case .git(let id): try gitContexts.context(id).name(hashes)
        case .download: throw Self.notAContext(key)
        }
    }

    package func file(_ remote: RemoteFile, of stage: StageIndex, into directory: FilePath) async throws -> FetchedFile
    {
        try await download(remote, for: stage)
    }

    package func secret(_ id: String, of stage: StageIndex) throws -> [UInt8]? {
        try requested?.secret(id) ?? images[stage.image].secrets.first { $0.id == id }?.bytes(environment: environment)
    }

    package func sshExchange(_ id: String) throws -> SSHExchange {
        try forwardedExchange(DefaultAgentUse.agent(onClient: id))
    }

    /// Gives an agent to a step on a node. It throws for one that is only for the client's steps.
    package func forwardedExchange(_ id: String) throws -> SSHExchange {
        guard let agent = sshAgents?.agent(id: id) else {
            throw BuildingError(
                "RUN --mount=type=ssh is required, and there is no SSH agent with its id: "
                    + (source == nil
                        ? "pass --ssh ID[=SOCKET|KEY]"
                        : "set SSH_AUTH_SOCK or use --ssh-key; an id other than `default` needs `ssh: ID` in werf.yaml")
            )
        }
        return { try await agent.exchange($0) }
    }
}
