// Reads and updates the step durations that the mesh keeps for a project. Nothing here can fail the build.
import Digests
import Linux
import MeshAccess
import MeshProtocol
import PeerConnections
import Projects
import RPC
import Scheduling
import Settings
import Solver
import Stages

struct MeshDurations {
    private let connection: MeshConnection
    private let partition: String
    /// The image of a Docker build. It is named after its directory, which differs between CI jobs, so nodes get `anyImage`.
    private let dockerImage: String?
    private static let anyImage = "*"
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
            return try await threads.run { identity().keys(for: OpenedProject.hostPlatform, client: client)[0].hex }
        }
    }

    /// The encoded book of each node that answers in time. They differ after a node has joined or left.
    func read() async -> [[UInt8]] {
        let books = await send([])
        guard let dockerImage else { return books }
        return books.compactMap { try? DurationBook(decoding: $0) }.map { book in
            book.mappingKeys { DurationKey.renamed($0, from: Self.anyImage, to: dockerImage) }.encode()
        }
    }

    func add(_ measured: [String: Int64]) async {
        guard !measured.isEmpty else { return }
        var book = DurationBook(measured)
        if let dockerImage { book = book.mappingKeys { DurationKey.renamed($0, from: dockerImage, to: Self.anyImage) } }
        _ = await send(book.encode(bytesMax: DurationQuery.bookBytesMax))
    }

    private func send(_ measured: [UInt8]) async -> [[UInt8]] {
        guard let project = try? await project() else { return [] }
        let query = DurationQuery(partition: partition, project: project, measured: measured)
        return await connection.askKeepers(of: project, since: DurationQuery.version) {
            try await $0.durations(query).book
        }
    }
}
