// The errors for the ways in which the command of a step can end.
import Fetching
import Reports
import Sandbox
import Stages

extension RunOutcome {
    func requireSuccess(of order: StageOrder, hint: @autoclosure () -> String) throws {
        // Also with exit code 0: a script may go on without the process that was killed.
        guard !outOfSharedMemory else { throw FullMemory() }
        guard exitCode != 0 else { return }
        let reason =
            outOfMemory
            ? "ran out of memory"
            : outOfProcesses
                ? "ran out of processes"
                : signal.map { "was killed by signal \($0)" } ?? "ended with exit code \(exitCode)"
        throw BuildingError("the command \(reason): \(order.title.text)\(hint())")
    }
}

/// The step may have written to a setuid or setgid file in a user namespace, and its result is void.
struct NeedsTracing: Error {
    static let notice =
        "weft: the step may have written to a setuid or setgid file; it runs again, traced, to keep that bit"
}

/// Files in a cache mount were overwritten while steps with other sources shared it, so the step may have taken theirs.
struct SharedMountConflict: Error {
    static let notice = "weft: a cache mount was overwritten while another build used it: running the step again, alone"
}
