// Numbers of a node for Prometheus, and whether it is well: plain HTTP on an address of its own.
import BlobExchange
import BlobStore
import BuildRecords
import Claims
import Executor
import Gossip
import HTTPMessages
import HTTPTypes
import MeshPolicy
import MeshProtocol
import NodeState
import PKI
import PeerConnections
import RPC
import RegistryServer
import RemoteCaching
import RemoteExecution
import Transport
import VoterSupervisor

struct NodeMetrics: HTTPService {
    /// Where the numbers come from.
    struct Sources: Sendable {
        let host: NodeHost
        let given: GivenBlobs
        let store: Store
        let rows: @Sendable () -> [Swim.Row]
        let member: Member
        let availability: AvailabilityKeeper
        let calls: CallCounts
        let claims: ClaimKeeper
        let verdicts: StepVerdicts
        let layers: PeerLayers
        let uploads: UploadService
        let relay: RelayService
        let registry: RegistryService
        let listeners: [(name: String, listener: Listener)]
        let distrust: PeerPenalties
        let ledger: NodeLedger
        let policy: PolicyKeeper
        /// Unix seconds.
        let certificateEnd: @Sendable () -> Int64
    }

    let sources: Sources

    func answer(_ request: ServedRequest) async -> ServedResponse {
        switch request.path {
        case "/health":
            let card = sources.host.card()
            if card.isDraining { return MetricsPage.answer(.serviceUnavailable, "draining\n") }
            if !card.fault.isEmpty { return MetricsPage.answer(.serviceUnavailable, "unhealthy: \(card.fault)\n") }
            if sources.policy.isClosed { return MetricsPage.answer(.serviceUnavailable, "it has no policy\n") }
            return card.isFull
                ? MetricsPage.answer(.serviceUnavailable, "the disk is full\n") : MetricsPage.answer(.ok, "ok\n")
        case "/health/ledger":
            if sources.host.card().isDraining { return MetricsPage.answer(.serviceUnavailable, "draining\n") }
            let word = sources.ledger.word
            return MetricsPage.answer(
                sources.ledger.health.isWell ? .ok : .serviceUnavailable, (word.isEmpty ? "not a voter" : word) + "\n")
        case "/metrics": return MetricsPage.answer(.ok, await page())
        default: return MetricsPage.answer(.notFound, "there are /metrics and /health\n")
        }
    }

    private func page() async -> String {
        var page = MetricsPage()
        addWork(to: &page)
        addStages(to: &page)
        page.add(sources.host.recordStore.metrics)
        page.addProcessMemory()
        page.add(diskOf: sources.store)
        await addMembers(to: &page)
        await addAvailability(to: &page)
        addCalls(to: &page)
        addClaims(to: &page)
        addBytes(to: &page)
        addUploads(to: &page)
        page.add(remoteCache: sources.host.surroundings.remoteCache?.writer)
        page.add(sources.registry.counters)
        for (name, listener) in sources.listeners { page.add(listener, named: name) }
        page.add(sources.distrust)
        page.add(sources.relay)
        page.add(sources.ledger)
        return page.text
    }

    private func addWork(to page: inout MetricsPage) {
        let card = sources.host.card()
        page.gauge("weft_slots", "Maximum number of concurrent stages.", Double(card.slots))
        page.gauge("weft_stages_running", "Running stages.", Double(card.running))
        page.gauge("weft_stages_waiting", "Stages waiting for a slot.", Double(card.waiting))
        page.gauge(
            "weft_stages_backlog", "This node's share of the ready stages that wait in clients.",
            Double(sources.host.demands.backlog))
        page.gauge("weft_draining", "1 if the node is draining.", card.isDraining ? 1 : 0)
        page.gauge("weft_node_healthy", "0 while trial steps fail on this node.", card.fault.isEmpty ? 1 : 0)
        if !card.fault.isEmpty {
            page.gauge(
                "weft_node_fault", "1 for the part of an unhealthy node that fails: runtime, network or disk.", 1,
                ["component": HostTrial.component(of: card.fault).rawValue])
        }
        page.gauge(
            "weft_certificate_end_seconds", "Unix time at which the node's certificate expires.",
            Double(sources.certificateEnd()))
        page.gauge(
            "weft_policy_number", "Number of the newest policy that the node has; 0 without one.",
            Double(sources.policy.signed?.version.number ?? 0))
        page.gauge(
            "weft_policy_problems", "Reasons why the node does not enforce all of the policy.",
            Double(sources.policy.problemCount))
    }

    private func addStages(to page: inout MetricsPage) {
        let values = sources.host.work.values
        for (end, count) in values.ends.sorted(by: { $0.key < $1.key }) {
            page.counter(
                "weft_stages_total", "Stage requests by outcome; made: built here, or elsewhere for another build.",
                Double(count), ["end": end])
        }
        page.histogram(
            "weft_stage_seconds", "Duration of stages built on this node.",
            counts: values.durations.buckets, sum: values.durations.sum)
    }

    private func addMembers(to page: inout MetricsPage) async {
        var counts: [String: Int] = ["alive": 0, "suspect": 0, "dead": 0, "left": 0]
        for row in sources.rows() { counts["\(row.state)", default: 0] += 1 }
        for (state, count) in counts.sorted(by: { $0.key < $1.key }) {
            page.gauge("weft_members", "Members by state, this node included.", Double(count), ["state": state])
        }
        let swim = await sources.member.counts
        page.counter("weft_probes_failed_total", "SWIM probes that got no response.", Double(swim.failedProbes))
        page.counter("weft_refutations_total", "SWIM suspicions refuted by this node.", Double(swim.refutations))
        page.counter(
            "weft_wrong_signatures_total", "Gossip records with an invalid signature.", Double(swim.wrongSignatures))
        page.gauge(
            "weft_local_health", "SWIM local health score: 0 is healthy, higher is slower.",
            Double(await sources.member.localHealth))
        if let offset = await sources.member.clockOffset {
            page.gauge(
                "weft_clock_offset_seconds", "Offset of this node's clock from the peers' median.",
                Double(offset) / 1_000)
        }
    }

    private func addAvailability(to page: inout MetricsPage) async {
        for row in await sources.availability.answer(AvailabilityQuery(names: [])).rows {
            page.gauge(
                "weft_held_names", "Steps, layers and blobs that a node advertises.", Double(row.count),
                ["node": row.name])
        }
        let counts = await sources.availability.counts
        page.counter(
            "weft_false_holders_total", "Times a peer lacked content that it advertised.", Double(counts.lies))
    }

    private func addCalls(to page: inout MetricsPage) {
        let counts = sources.calls.values
        page.counter("weft_calls_total", "RPCs received from peers, with any outcome.", Double(counts.calls))
        let refused = [
            "unknown": counts.unknownTargets + counts.unknownActors, "role": counts.refusedCallers,
            "busy": counts.busy, "violation": counts.violations, "unfit": counts.unfitLinks,
        ]
        for (reason, count) in refused.sorted(by: { $0.key < $1.key }) {
            page.counter(
                "weft_calls_refused_total", "Rejected RPCs and connections.", Double(count), ["reason": reason])
        }
    }

    private func addClaims(to page: inout MetricsPage) {
        let counts = sources.claims.counts
        let orders = [
            "granted": counts.granted, "unclaimed": counts.unclaimed, "waited": counts.waited, "reused": counts.reused,
        ]
        for (end, count) in orders.sorted(by: { $0.key < $1.key }) {
            page.counter(
                "weft_claims_total", "Claims for stages requested from this node, by outcome.", Double(count),
                ["end": end])
        }
        page.counter(
            "weft_results_refused_total", "Results from other nodes rejected for lack of a trusted signature.",
            Double(sources.verdicts.refusedCount))
        let home = [
            "granted": counts.home.granted, "copy": counts.home.copies, "waited": counts.home.waited,
            "shared": counts.home.shared, "registered": counts.home.registered, "rival": counts.home.rivals,
            "died": counts.home.died, "full": counts.home.full,
        ]
        for (word, count) in home.sorted(by: { $0.key < $1.key }) {
            page.counter(
                "weft_home_claims_total", "Claims handled as a stage's home node, by outcome.", Double(count),
                ["word": word])
        }
    }

    private func addUploads(to page: inout MetricsPage) {
        let counts = sources.uploads.counts
        for (outcome, count) in counts.outcomes.sorted(by: { $0.key.rawValue < $1.key.rawValue }) {
            page.counter(
                "weft_uploads_total", "Requests to upload a layer to a registry, by outcome.", Double(count),
                ["outcome": outcome.rawValue])
        }
        page.counter(
            "weft_upload_bytes_total", "Bytes of layers uploaded to registries.", Double(counts.uploadedBytes))
    }

    private func addBytes(to page: inout MetricsPage) {
        page.counter(
            "weft_layer_bytes_fetched_total", "Layer bytes fetched from peers.",
            Double(sources.layers.fetchedBytes))
        page.counter(
            "weft_layer_bytes_given_total", "Bytes of layers and files requested by peers and clients.",
            Double(sources.given.byteCount))
        page.counter(
            "weft_arriving_bytes_served_total", "Bytes served to peers from blobs that were still being fetched.",
            Double(sources.layers.arriving.servedBytes))
    }
}
