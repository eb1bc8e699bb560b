// Fetches a blob as weft does, from a node or from a registry, and says how long it took until all of it was verified.
import ArgumentParser
import BlobExchange
import BlobStore
import Digests
import Images
import Linux
import NodeState
import PeerConnections
import Registry
import SystemPackage
import TLS

struct Fetch: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        abstract: "Fetch a blob into files, and compare it with its digest.")

    @Argument(help: "sha256:…")
    var digest: String
    @Option(help: "Its bytes.")
    var size: Int64
    @Option(help: "Config of a client; the first node that it names is asked.")
    var mesh: String
    @Option(help: "HOST:PORT/PATH of a repo in a registry, which is asked instead, with the same certificate.")
    var repo: String?
    @Option(help: "An empty folder.")
    var folder: String

    func run() async throws {
        guard let name = BlobDigest(digest) else { throw ValidationError("\(digest) is no digest") }
        let blob = Descriptor(mediaType: .dockerLayerGzip, digest: name, size: size)
        let node = try AskedNode(config: mesh)
        let took: Duration
        if let repo {
            took = try await fetch(blob, from: RepositoryName(repo), as: node)
        } else {
            took = try await fetch(blob, from: node)
        }
        print("{\"seconds\": \(took / .seconds(1))}")
    }

    /// As a build does, into a store.
    private func fetch(_ blob: Descriptor, from node: AskedNode) async throws -> Duration {
        let store = try Store(root: FilePath(folder))
        return try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { await node.links.run() }
            defer { group.cancelAll() }
            let place = NodePlace(name: try await node.links.node(at: node.address).name, address: node.address)
            let layers = PeerLayers(
                store: store, links: node.links, threads: BlockingThreads(count: 1), nodes: { [place] },
                beliefs: RemoteLocator(node.links) { [place] }, distrust: PeerPenalties(logger: node.logger),
                logger: node.logger)
            let start = ContinuousClock.now
            guard try await layers.bring(blob: blob, of: blob.digest, report: { _ in }) else {
                throw StoreError.absentBlob(blob.digest)
            }
            return start.duration(to: .now)
        }
    }

    /// The registry's client verifies what it gives. So it goes into a plain file: a store would hash it once more.
    private func fetch(
        _ blob: Descriptor, from repository: RepositoryName, as node: AskedNode
    ) async throws -> Duration {
        var configuration = RegistryConfiguration(
            now: { 0 }, jitter: { .random(in: 0..<1) }, logger: node.logger)
        configuration.identity = try RegistryIdentity(
            certificates: node.identity.certificates, key: node.identity.key, authorities: node.authority)
        let client = RegistryClient(configuration)
        // A build finds out once how a registry speaks, and keeps the connection.
        try await client.ping(repository.registry)
        let file = try FileDescriptor.open(
            FilePath(folder).appending("blob"), .writeOnly, options: [.create, .exclusiveCreate],
            permissions: [.ownerReadWrite])
        defer { try? file.close() }
        let start = ContinuousClock.now
        try await client.fetchBlob(blob.digest, size: blob.size, of: repository, restart: {}) { chunk in
            _ = try file.writeAll(chunk)
        }
        let took = start.duration(to: .now)
        try await client.shutdown()
        return took
    }
}
