// Chooses how a step in a user namespace keeps its setuid and setgid bits (Hosts.md#setuid-files).
import Linux
import SetIDBits

package struct SetIDGuard {
    package struct Request: Sendable {
        fileprivate let upper: String
        fileprivate let lower: [String]
        fileprivate let isTraced: Bool

        /// - Parameters:
        ///   - lower: with `upper`, the directories of the step's overlay; top first.
        ///   - isTraced: for the run after one that may have lost a bit.
        package init(upper: String, lower: [String], isTraced: Bool) {
            self.upper = upper
            self.lower = lower
            self.isTraced = isTraced
        }
    }

    private var watch: SetIDWatch?
    private var isTraced = false

    /// Does nothing for a step of the host's root. One that can't be watched is traced.
    init(_ step: RunRequest) {
        guard let request = step.setID, step.userMap != nil || UserNamespace.isActive else { return }
        let watch =
            request.isTraced ? nil : try? SetIDWatch(root: step.rootfs, upper: request.upper, lower: request.lower)
        if watch?.mayHaveLostBits == false { self.watch = watch } else { isTraced = true }
    }

    /// For the runtime's command line.
    func command(_ command: [String]) -> [String] { isTraced ? SetIDTracer.command(running: command) : command }

    /// `spawn` may be called on another thread. Call `end` after the process has ended.
    func start(warn: (String) -> Void, _ spawn: () throws -> ChildProcess) throws -> ChildProcess {
        try watch?.start(spawn, warn: warn) ?? spawn()
    }

    func end() { watch?.end() }

    var mayHaveLostBits: Bool { watch?.mayHaveLostBits ?? false }
}
