// The limits of steps that a node has no cgroup controller for.
import Linux
import Sandbox
import Settings

struct UnenforcedLimits: Sendable {
    let lacksMemory: Bool
    let lacksProcesses: Bool

    /// Only for a node in a user namespace. On other hosts each step warns of a missing controller, and runs.
    init(of settings: NodeSettings) {
        let usable = settings.runsSteps && UserNamespace.isActive ? StepLimits.hostControllers : ["memory", "pids"]
        lacksMemory = !usable.contains("memory")
        lacksProcesses = !usable.contains("pids")
    }

    /// Their keys in a class.
    var keys: [String] { (lacksMemory ? ["memory"] : []) + (lacksProcesses ? ["processes"] : []) }

    func excludes(_ buildClass: BuildClass) -> Bool {
        lacksMemory && buildClass.setsMemory || lacksProcesses && buildClass.setsProcesses
    }

    var warning: String? {
        guard !keys.isEmpty else { return nil }
        return
            "this node has no delegated cgroup to limit \(keys.joined(separator: " and ")) with, and takes no step of "
            + "a class that sets such a limit"
            + (Rootless.isActive ? ". On cgroup v2, run it in a systemd unit with Delegate=yes" : "")
    }
}
