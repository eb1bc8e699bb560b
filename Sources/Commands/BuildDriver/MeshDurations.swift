// Reads and updates the step durations that the mesh keeps for a project. Nothing here can fail the build.
import Digests
import Linux
import MeshAccess
import MeshProtocol
import PeerConnections
import ProjectLoading
import Projects
import RPC
import Sandbox
import Scheduling
import Settings
import Solver
import Stages

struct MeshDurations {
    private let connection: MeshConnection
    private let partition: String
    /// The image of a Docker build, which nodes know as `DurationKey.anyImage`.
    private let dockerImage: String?
    /// Runs git at its first call in a Docker build.
    private let project: @Sendable () async throws -> String

    /// Nil where the client's config turns records off. A Docker build has no project, so its image's identity names it.
    init?(_ connection: MeshConnection, _ session: BuildSession, for tenant: Tenant) {
        guard connection.client.settings.records else { return nil }
        self.connection = connection
        partition = tenant.partition.name
        dockerImage = session.opened.project.hasRepo ? nil : session.opened.project.images.first?.name
        let client = connection.client.links.system.name
        project = { [opened = session.opened, threads = session.environment.threads] in
            guard let identity = opened.dockerIdentity else { return opened.project.name }
            return try await threads.run { identity().keys(for: HostPlatforms.host, client: client)[0].hex }
        }
    }

    /// The encoded book of each node that answers in time. They differ after a node has joined or left.
    func read() async -> MeshBooks { MeshBooks(await send([]), dockerImage: dockerImage) }

    func add(_ measured: [String: Int64]) async {
        guard !measured.isEmpty else { return }
        var book = DurationBook(measured)
        if let dockerImage {
            book = book.mappingKeys { DurationKey.renamed($0, from: dockerImage, to: DurationKey.anyImage) }
        }
        _ = await send(book.encode(bytesMax: DurationQuery.bookBytesMax))
    }

    private func send(_ measured: [UInt8]) async -> [[UInt8]] {
        guard let project = try? await project() else { return [] }
        let query = DurationQuery(partition: partition, project: project, measured: measured)
        return await connection.askKeepers(of: project) {
            try await $0.durations(query).book
        }
    }
}
