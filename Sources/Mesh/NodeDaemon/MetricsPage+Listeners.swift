// Numbers that every listener has, and those of a registry; and how a page is answered.
import BlobExchange
package import HTTPMessages
package import HTTPTypes
import PeerConnections
import RegistryServer
import Transport

extension MetricsPage {
    package static func answer(_ status: HTTPResponse.Status, _ text: String) -> ServedResponse {
        var head = HTTPResponse(status: status)
        head.headerFields[.contentType] = "text/plain; version=0.0.4; charset=utf-8"
        return ServedResponse(head, body: .bytes(Array(text.utf8)))
    }

    mutating func add(_ registry: RegistryCounters) {
        for (answer, count) in registry.answered.sorted(by: { "\($0.key)" < "\($1.key)" }) {
            counter(
                "weft_registry_requests_total", "Requests to the registry.", Double(count),
                ["kind": answer.kind.rawValue, "status": "\(answer.statusClass)xx"])
        }
        counter(
            "weft_registry_refused_total", "Registry requests rejected as unauthorized or over a limit.",
            Double(registry.refusedByRights + registry.refusedByLimits))
    }

    mutating func add(_ listener: Listener, named name: String) {
        let traffic = listener.traffic
        counter("weft_received_bytes_total", "Network bytes received.", Double(traffic.bytesIn), ["listener": name])
        counter("weft_sent_bytes_total", "Network bytes sent.", Double(traffic.bytesOut), ["listener": name])
        gauge("weft_connections", "Open connections.", Double(traffic.openConnections), ["listener": name])
        for (reason, count) in listener.refusals.counts.sorted(by: { $0.key.rawValue < $1.key.rawValue }) {
            counter(
                "weft_refused_total", "Clients, requests and connections that were rejected or aborted.",
                Double(count), ["listener": name, "reason": reason.rawValue])
        }
    }

    mutating func add(_ relay: RelayService) {
        gauge(
            "weft_relay_connections", "Open connections that this node relays for clients.", Double(relay.tunnelCount))
        counter("weft_relay_bytes_total", "Bytes relayed, in both directions.", Double(relay.byteCount))
    }

    /// Whom this node asks last, and why.
    mutating func add(_ distrust: PeerPenalties) {
        for (fault, count) in distrust.counts.sorted(by: { $0.key.rawValue < $1.key.rawValue }) {
            counter(
                "weft_faults_of_peers_total", "Corrupt or too slow responses from peers and upstream registries.",
                Double(count), ["fault": fault.rawValue])
        }
        gauge("weft_distrusted_peers", "Peers that are temporarily deprioritized.", Double(distrust.peers.count))
    }
}
