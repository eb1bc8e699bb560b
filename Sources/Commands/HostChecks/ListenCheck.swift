// The doctor's verdict on the addresses of a node's config.
import NodeDaemon
import Settings

enum ListenCheck {
    static func run(_ settings: NodeSettings) -> CheckResult {
        let probes = ListenProbe.all(of: settings)
        for probe in probes {
            guard case .unavailable(let reason) = probe.outcome else { continue }
            return .failed(
                "ports", "cannot listen on \(probe.endpoint): \(reason)",
                fix: "set `\(probe.key)` to an address of this host")
        }
        let busy = probes.filter { $0.outcome == .inUse }.map { "\($0.endpoint) (`\($0.key)`)" }
        guard busy.isEmpty else {
            return .warning(
                "ports", "in use: " + busy.joined(separator: ", "),
                fix: "unless the node itself is running, free these ports or change them in the config")
        }
        return .ok("ports", "free: " + probes.map { "\($0.endpoint)" }.joined(separator: ", "))
    }
}
