// One `weft docker build`: a project of one image in the local repo, and its outputs (DockerBuild.md).
import BlobStore
import BuildInputs
import CommandSupport
package import DockerFlags
package import DockerOutputs
import FoundationEssentials
import Git
import GoCompat
package import Images
import Projects
import Registry
import Reports
import SSH
import Stages
import Synchronization
import SystemPackage

package struct DockerBuild {
    /// Builds of one command, when files of a context change during each.
    private static let attemptsMax = 3

    private let request: DockerBuildRequest
    private let outputs: OutputPlan
    private let parts: NodeParts

    package init(_ request: DockerBuildRequest, outputs: OutputPlan, parts: NodeParts) {
        (self.request, self.outputs, self.parts) = (request, outputs, parts)
    }

    package static func platforms(of request: DockerBuildRequest) -> [Platform] {
        request.platforms.isEmpty ? [NodeParts.platform] : request.platforms
    }

    /// Files are hashed at the start and read when their step runs. If one has changed by then, the build starts over, and
    /// finds the steps that were done in the cache.
    package func run() async throws -> WrittenOutputs {
        let changed = Mutex<String?>(nil)
        let opened = try await open { path in changed.withLock { $0 = path } }
        var attempt = 1
        while true {
            do { return try await build(opened) } catch {
                guard let path = changed.withLock({ $0.take() }), !parts.signals.isStopped else { throw error }
                guard attempt < Self.attemptsMax else {
                    throw UsageError(
                        "\(path): the build context changed during each of \(attempt) attempts. Stop what writes to "
                            + "this file, or list it in .dockerignore")
                }
                parts.report(.warning("\(path) changed during the build: starting over"))
                attempt += 1
            }
        }
    }

    private func build(_ opened: OpenedProject) async throws -> WrittenOutputs {
        let flags = BuildOptions(
            parallel: true, parallelTasksLimit: 0, keepGoing: false, checkBuiltImages: false, finalImagesOnly: false,
            publishTimeout: "1m", noCache: request.noCache, noCacheFilter: request.noCacheFilter)
        let session = BuildSession(opened: opened, parts: parts, flags: flags)
        for repository in outputs.pushRepositories {
            parts.client.expectPush(to: repository)
            try session.waitOutOutages(of: repository)
        }
        let date = try session.sourceDates(of: opened.project.images.map(\.name)).values.first
        return try await session.build([], copyingTo: nil) { [outputs, parts] records, supply in
            guard let record = records.first else { throw UsageError("the image was not built") }
            return try await outputs.write(
                record, sourceDate: date, export: try parts.export(of: opened.project, from: supply),
                store: parts.store, threads: parts.threads)
        }.value()
    }

    private func open(onChange: @escaping @Sendable (String) -> Void) async throws -> OpenedProject {
        let directory = FilePath(FileManager.default.currentDirectoryPath)
        if let source = request.ssh.first(where: \.paths.isEmpty),
            ProcessInfo.processInfo.environment["SSH_AUTH_SOCK", default: ""].isEmpty
        {
            throw UsageError(
                "--ssh \(source.id): SSH_AUTH_SOCK is not set. Start an agent, or write --ssh \(source.id)=KEY")
        }
        let agents = SSHAgents(ofCommand: [], in: directory, store: parts.flags)
        let remotes = RemoteCache(GitProgram(sshAgents: agents), in: parts.store.root, projectDirectory: directory)
        let opening = Task { [request, parts] in
            try await DockerSources(request, from: ContextFetcher(request, remotes: remotes, parts))
        }
        parts.signals.call { opening.cancel() }
        let sources = try await opening.value
        var directories = sources.directories
        for name in directories.keys { directories[name]?.onChange = onChange }
        return OpenedProject(
            image(named: sources.dockerfile.name), dockerfile: sources.dockerfile.bytes, directories: directories,
            sshAgents: agents, in: directory)
    }

    private func image(named dockerfile: String) -> DockerfileImage {
        var image = DockerfileImage(
            name: name, dockerfile: dockerfile, location: ConfigLocation(file: dockerfile, line: 0))
        (image.platforms, image.target, image.args) = (Self.platforms(of: request), request.target, request.arguments)
        (image.addHost, image.network) = (request.addHost, request.network)
        // As in buildx, a variable that is not set is an empty secret.
        image.secrets = request.secrets.map { secret in
            guard case .environment(let name) = secret.source, ProcessInfo.processInfo.environment[name] == nil else {
                return secret
            }
            return Secret(id: secret.id, source: .value(""))
        }
        var contexts: [String: DockerInputs.NamedContext] = [:]
        for (name, address) in request.namedContexts {
            contexts[name] = if case .image(let reference) = address { .image(reference) } else { .directory(name) }
        }
        image.docker = DockerInputs(contexts: contexts, ssh: request.ssh)
        return image
    }

    /// For the log, and for the scheduler's estimates. It is in no key.
    private var name: String {
        if let name = outputs.displayName { return name }
        guard case .directory(let path) = request.context, let last = FilePath(path).lastComponent else {
            return "image"
        }
        return String(last.string.map { $0.isASCII && ($0.isLetter || $0.isNumber || "._".contains($0)) ? $0 : "-" })
    }
}
