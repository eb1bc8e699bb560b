// Reads and updates the step durations that the mesh keeps for a project. Nothing here can fail the build.
import MeshAccess
import MeshProtocol
import Projects
import Scheduling
import Settings
import Stages

struct MeshDurations {
    private let connection: MeshConnection
    private let partition: String
    private let project: String

    /// Nil for a build by Docker's rules, which has no project name to tell its steps from those of others.
    init?(_ connection: MeshConnection, _ project: Project, for tenant: Tenant) {
        guard project.hasRepo, connection.client.settings.records else { return nil }
        self.connection = connection
        partition = tenant.partition.name
        self.project = project.name
    }

    /// The encoded book of each node that answers in time. They differ after a node has joined or left.
    func read() async -> [[UInt8]] { await send([]) }

    func add(_ measured: [String: Int64]) async {
        guard !measured.isEmpty else { return }
        _ = await send(DurationBook(measured).encode(bytesMax: DurationQuery.bookBytesMax))
    }

    private func send(_ measured: [UInt8]) async -> [[UInt8]] {
        let query = DurationQuery(
            partition: partition, project: project, measured: measured)
        return await connection.askKeepers(of: project, since: DurationQuery.version) {
            try await $0.durations(query).book
        }
    }
}
