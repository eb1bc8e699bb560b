// A voter's numbers: whether the ledger can be written to, for how long there is room, and what became of proposals.
import Etcd
import LedgerRPC
import PKI
import Settings
import SystemPackage
import VoterSupervisor

extension MetricsPage {
    /// Nothing on a node that is no voter.
    mutating func add(_ ledger: NodeLedger) {
        let health = ledger.health
        let proposals = ledger.proposals
        guard ledger.voter == nil || ![.none, .removed].contains(health.part) else { return }
        gauge("weft_ledger_leader", "1 if this node is the etcd leader.", health.isLeader ? 1 : 0)
        gauge(
            "weft_ledger_quorum", "1 if this voter is part of a quorum.",
            health.agrees ? 1 : 0)
        gauge("weft_ledger_open", "1 if builds can publish through this node.", health.acceptsPublications ? 1 : 0)
        gauge("weft_ledger_voters", "Members of the ledger's etcd cluster.", Double(health.members.count))
        gauge(
            "weft_ledger_database_bytes", "Size of this voter's etcd database on disk.",
            Double(health.member?.databaseBytes ?? 0))
        gauge(
            "weft_ledger_database_used_bytes", "Bytes in use in this voter's etcd database.",
            Double(health.member?.databaseBytesInUse ?? 0))
        if let quota = ledger.voter?.own.quota {
            gauge("weft_ledger_quota_bytes", "Database size at which etcd rejects writes.", Double(quota))
        }
        if let path = ledger.voter?.own.files.certificate {
            // An operator renews the certificate by replacing the file.
            let file = try? LedgerFile(path: FilePath(path))
            gauge(
                "weft_ledger_certificate_end_seconds",
                "Unix time at which this voter's ledger certificate expires; 0 if its file is unreadable.",
                Double(file?.notAfter ?? 0))
        }
        gauge("weft_ledger_alarms", "Active etcd alarms.", Double(health.alarms.count))
        counter("weft_ledger_member_starts_total", "Starts of this node's etcd member.", Double(health.starts))
        for end in ProposalEnd.allCases {
            counter(
                "weft_ledger_proposals_total",
                "Publications that builds proposed to this node, by outcome.",
                Double(proposals[end] ?? 0), ["end": end.rawValue])
        }
    }
}
