// The health routes and metrics of a server (Metrics.md).

import BlobStore
import CommandSupport
import HTTPMessages
import HTTPTypes
import MeshAccess
import NodeDaemon
import PKI
import TLS
import Transport

struct ServerMetrics: HTTPService {
    let service: ControlService
    let listener: Listener
    let shutdown: ServerShutdown
    let store: Store
    let mesh: MeshWatch?
    let tls: CurrentTLSContext?

    func answer(_ request: ServedRequest) async -> ServedResponse {
        switch request.path {
        case "/health/live": return MetricsPage.answer(.ok, "ok\n")
        case "/health":
            let problem = shutdown.hasBegun ? "draining" : store.isFull ? "the disk is full" : mesh?.problem
            return MetricsPage.answer(problem == nil ? .ok : .serviceUnavailable, (problem ?? "ok") + "\n")
        case "/metrics": return MetricsPage.answer(.ok, page.text)
        default: return MetricsPage.answer(.notFound, "there are /metrics, /health and /health/live\n")
        }
    }

    private var page: MetricsPage {
        var page = MetricsPage()
        let load = service.load
        page.gauge("weft_server_builds_running", "Running builds and bake targets.", Double(load.total))
        page.gauge("weft_server_builds_limit", "Maximum number of concurrent builds.", Double(load.limit))
        page.gauge("weft_server_callers", "Callers with running builds.", Double(load.callerCount))
        page.gauge("weft_server_connections", "Open connections of callers.", Double(listener.traffic.openConnections))
        page.gauge("weft_server_draining", "1 if the server is draining.", shutdown.hasBegun ? 1 : 0)
        service.log.add(to: &page)
        if let mesh {
            page.gauge(
                "weft_server_mesh_reachable", "1 if a node answers and accepts the server's identity.",
                mesh.problem == nil ? 1 : 0)
        }
        for case (let name, let end?) in [("identity", mesh?.client.own.notAfter), ("tls", tlsEnd)] {
            page.gauge(
                "weft_server_certificate_end_seconds", "Unix time at which the tls or identity certificate expires.",
                Double(end), ["certificate": name])
        }
        if let bytes = store.evictor?.statistics.storeBytes {
            page.gauge("weft_server_store_bytes", "Total size of the server's store.", Double(bytes))
        }
        page.gauge(
            "weft_server_disk_free_bytes", "Free space on the file system of the server's store.",
            Double(store.freeBytes))
        if let bytes = MetricsPage.residentBytes {
            page.gauge("weft_server_resident_memory_bytes", "Resident memory of the server's process.", bytes)
        }
        return page
    }

    private var tlsEnd: Int64? {
        guard let pem = tls?.current.settings.identity?.certificates else { return nil }
        return ParsedCertificate.valid(inBundle: pem).first?.secondsLeft.map { Clock.seconds + $0 }
    }
}
