// werf's locks on a voter: a listener of their own, and leases in the ledger's etcd.
import Etcd
import LockServer
import Logging
import Settings
import Transport
import VoterSupervisor

struct NodeLocks: Sendable {
    private let address: Endpoint
    private let client: EtcdClient
    private let leases: MeshLeases

    /// Nil where the config names no address for them.
    init?(_ settings: NodeSettings, _ ledger: NodeLedger, _ logger: Logger) throws {
        guard let address = settings.locks else { return nil }
        var configuration = try ledger.configuration()
        configuration.timeouts.call = MeshLeases.callTime
        self.address = address
        client = try EtcdClient(configuration)
        leases = MeshLeases(client, prefix: ledger.prefix, quota: Int64(ledger.quota), newID: LockListener.newID) {
            logger.warning("\($0)")
        }
    }

    func listen(_ logger: Logger) async throws -> Listener {
        let listener = try await LockListener.bind(address, leases, logger: logger)
        logger.notice("serving locks for werf builds", metadata: ["address": "http://\(address)"])
        return listener
    }

    /// Until the task is cancelled.
    func run() async {
        await leases.run()
        try? await client.shutdown()
    }
}
