// Opens a shell in the container of a step.
import Fetching
import Linux
import Reports
import Sandbox
import Stages
import SystemPackage

/// `StepIntrospection` gives the shell the step's user, variables, mounts, network and limits. Its time limit is the
/// class's `shellTime`.
struct StepIntrospection {
    let runner: NodeRunner
    let work: RunWork
    let order: ExecRequest
    /// Its mounts are held until the shell has ended.
    let step: RunRequest
    let place: StagePlace
    let lower: [String]

    /// Opens a shell after a failure. An error of the shell is only a warning, because the step's own error is the one
    /// that counts.
    func offer(after failure: any Error, report: (BuildEvent) -> Void) async {
        guard order.introspection != nil else { return }
        switch failure {
        case is BuildingError, SandboxError.image, SandboxError.timeLimit: break
        default: return
        }
        let state = order.introspection == .beforeError ? "before the stage" : "that the command left"
        do {
            try await open(notice: "\(order.title) failed: \(failure)\nThis shell has the files \(state).")
        } catch {
            if !Task.isCancelled { report(.warning("cannot introspect \(order.title): \(error)")) }
        }
    }

    func open(notice: String) async throws {
        guard runner.policy.shellTime != .zero else {
            throw BuildingError("the node's config sets `shellTime: 0s` for this class")
        }
        guard order.introspection == .beforeError else { return try await open(in: step.rootfs, place, notice) }
        let clean = try StagePlace(in: runner.store, mountPoints: runner.mountPoints, users: place.users)
        defer { clean.remove(on: runner.threads) }
        try await clean.withRoot(on: lower, for: clean.users) { try await open(in: $0, clean, notice) }
    }

    private func open(in root: String, _ place: StagePlace, _ notice: String) async throws {
        var request = step
        request.rootfs = root
        request.id = place.containerID + "-shell"
        request.limits.time = runner.policy.shellTime
        request.limits.meter = nil
        let (program, bash) = try shell(in: root)
        defer { withExtendedLifetime(bash) {} }
        request.arguments = [program]
        request.mounts += bash?.mounts ?? []
        let limit = runner.policy.shellTime.map { " It ends after \($0.components.seconds) s." } ?? ""
        guard let terminal = order.terminal,
            let session = try await ShellSession(terminal, notice: notice + limit, timeout: runner.policy.shellTime)
        else { return }
        let agents = try StepAgents(work.mounts, inputs: runner.inputs, place: place)
        agents.add(to: &request)
        let runtime = try await runner.warmRuntime()
        request.network = try await runner.policy.network(for: work)
        let shell: @Sendable () async throws -> Void = { [request] in
            try await agents.serve { try await session.run(request, with: runtime) }
        }
        do {
            if let room = runner.policy.room {
                try await room.watching(place.upper.string, shell)
            } else {
                try await shell()
            }
        } catch SandboxError.timeLimit {
            _ = try await terminal(
                .write(Array("\r\nThe shell reached the time limit of its class (`shellTime`).\r\n".utf8)))
        }
    }

    private func shell(in root: String) throws -> (program: String, mounted: HostInterpreter?) {
        if case .stapel(let stapel) = order.work, stapel.commands?.language == .bash { return (step.arguments[0], nil) }
        let files = try RootDirectory(path: root)
        if let own = ["/bin/bash", "/bin/sh"].first(where: { (try? files.openFile($0)) != nil }) { return (own, nil) }
        guard StaticBash.find() != nil else {
            throw BuildingError("the image has no /bin/sh: install the package bash-static on the host that builds it")
        }
        let bash = try StaticBash.interpreter(for: StapelCommands(language: .bash, items: []), on: nil, place)
        return (bash.arguments[0], bash)
    }
}
