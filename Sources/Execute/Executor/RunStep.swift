// RUN: the process in its container.
import BlobStore
import Fetching
import Linux
import Reports
import Sandbox
import Stages
import Synchronization
import SystemPackage

extension NodeRunner {
    func run(
        _ work: RunWork, _ order: ExecRequest, on lower: [String], _ place: StagePlace, adding extra: [StepMount] = [],
        report: @escaping @Sendable (BuildEvent) -> Void
    ) async throws {
        var mounts = try await StepMountBuilder(runner: self, order: order, place: place, report: report).make(
            work, on: lower)
        mounts.mounts = extra + mounts.mounts
        defer { withExtendedLifetime(mounts) {} }
        try await place.withRoot(on: mounts.lower, for: place.users) {
            try await run(work, order, in: $0, mounts, place, report: report)
        }
        try mounts.restoreTimes()
    }

    private func run(
        _ work: RunWork, _ order: ExecRequest, in merged: String, _ mounts: StepMountSet, _ place: StagePlace,
        report: @escaping @Sendable (BuildEvent) -> Void
    ) async throws {
        let lower = mounts.lower
        let bundle = try place.makeFolder("bundle")
        var request = RunRequest(
            rootfs: merged, workDirectory: try place.seen(bundle), stateRoot: stateRoot, id: place.containerID,
            arguments: work.arguments)
        request.environment = work.environment + work.proxies
        request.workingDirectory = work.workingDirectory
        request.user = work.user
        if let hostname = work.hostname { request.hostname = hostname }
        request.limits = try policy.limits(of: work)
        request.users = place.users
        request.platform = order.programPlatform
        request.extraHosts = try work.hosts.map(Self.host)
        request.mounts = mounts.mounts
        if case .stapel(let stapel) = order.work {
            request.keptMountPoints = stapel.commands?.keptMountPoints ?? []
            request.hasWritableNetworkFiles = true
        }
        request.secretEnvironment = mounts.secretEnvironment
        let shell = StepIntrospection(runner: self, work: work, order: order, step: request, place: place, lower: lower)
        if order.introspection == .stage {
            return try await shell.open(notice: "This shell has the files of \(order.title).")
        }
        request.setID = SetIDGuard.Request(upper: place.upper.string, lower: lower, isTraced: place.isTraced)
        do {
            try await run(request, work, order, mounts, place, report: report)
        } catch  where !(error is NeedsTracing || error is MountRetry) {
            await shell.offer(after: error, report: report)
            throw error
        }
    }

    private func run(
        _ request: RunRequest, _ work: RunWork, _ order: ExecRequest, _ mounts: StepMountSet, _ place: StagePlace,
        report: @escaping @Sendable (BuildEvent) -> Void
    ) async throws {
        var request = request
        let runtime = try await warmRuntime()
        let agents = try StepAgents(work.mounts, inputs: inputs, place: place)
        agents.add(to: &request)
        let lines = OutputLines(title: order.title, secrets: mounts.secrets, report: report)
        // The last words of a step that was stopped say where it hung.
        defer { lines.finish() }
        // Last: mounts may wait for other steps.
        request.network = try await network(for: work)
        func hint(_ output: String) -> String {
            let hasHostNetwork = if case .host = request.network { true } else { false }
            let limit = UserNamespace.current.flatMap {
                RootlessHint.text(for: output, idLimit: $0.idLimit, hasHostNetwork: hasHostNetwork)
            }
            return (ForeignProgramHint.text(for: output, in: order.programPlatform) ?? limit).map { " (\($0))" } ?? ""
        }
        let outcome: RunOutcome
        let hasNetwork = Mutex(true)
        let start = ContinuousClock.now
        do {
            outcome = try await watched(place) { [request, freeSpace] in
                try await agents.serve {
                    try await runtime.run(request) { kind, bytes in
                        lines.append(bytes, isError: kind.isError)
                    } beforeCleanup: {
                        freeSpace.sample()
                        if case .nat(let network) = request.network { hasNetwork.withLock { $0 = network.isAlive } }
                    }
                }
            }
        } catch SandboxError.image(let text) {
            throw SandboxError.image(text + hint(text))
        }
        guard !outcome.mayHaveLostSetIDBits || outcome.outOfMemory else { throw NeedsTracing() }
        try mounts.caches?.finish(duration: outcome.exitCode == 0 ? start.duration(to: .now) : nil)
        if outcome.exitCode != 0, !hasNetwork.withLock({ $0 }) {
            throw HostFault("the step's network went down, and the command failed: \(order.title.text)")
        }
        try outcome.requireSuccess(of: order, hint: hint(lines.lastErrors))
        for lease in mounts.temporaries { lease.commit() }
    }

    func warmRuntime() async throws -> Runtime {
        let runtime = try runtimes.runtime()
        await runtime.warmUp(
            workDirectory: store.work.path.string, stateRoot: stateRoot, cache: RuntimeChoice.filterFolder)
        return runtime
    }

    func network(for work: RunWork) async throws -> RunRequest.Network {
        guard work.network != .none else { return .none }
        switch policy.network {
        case .host: return .host
        case .none: return .none
        case .own(let pool): return try await pool.takeForStep()
        case .ownOrHost: return try await ownNetworks(for: work)?.take() ?? .host
        }
    }

    /// Nil for a step that has none of those.
    func ownNetworks(for work: RunWork) -> BuildNetworks? {
        guard work.network != .none, case .ownOrHost(let networks) = policy.network, !work.wantsHostNetwork,
            !networks.mustShare(with: work.environment + work.proxies)
        else { return nil }
        return networks
    }

    /// Runs a step. One that succeeded on a full disk may have lost writes, and fails.
    private func watched(
        _ place: StagePlace, _ step: @escaping @Sendable () async throws -> RunOutcome
    ) async throws -> RunOutcome {
        let (outcome, left) = try await freeSpace.watching { try await withinReserve(place, step) }
        let needed = max(FreeSpaceWatch.bytesMin, policy.room?.bytesMin ?? 0)
        guard outcome.exitCode != 0 || left >= needed else { throw FullDiskDuringStep(left: left) }
        return outcome
    }

    /// Runs a step, on a node only as long as the disk has room for it.
    private func withinReserve(
        _ place: StagePlace, _ step: @escaping @Sendable () async throws -> RunOutcome
    ) async throws -> RunOutcome {
        guard let room = policy.room else { return try await step() }
        let outcome = try await room.watching(place.upper.string, step)
        if outcome.exitCode != 0, let fault = await room.fault(of: place.upper.string) { throw fault }
        return outcome
    }

    /// `host:address`; the address may itself hold colons.
    private static func host(_ text: String) throws -> ExtraHost {
        guard let colon = text.utf8.firstIndex(of: UInt8(ascii: ":")) else {
            throw BuildingError("\"\(text)\" in addHost is invalid: write host:address")
        }
        let (name, address) = (String(text[..<colon]), String(text[text.utf8.index(after: colon)...]))
        return ExtraHost(address: address == RunWork.hostGateway ? try HostGateway.address() : address, name: name)
    }
}

/// Not the command's fault: with fewer beside it, or elsewhere, there may be enough.
struct FullMemory: RetryableFailure, CustomStringConvertible {
    let description = "the memory limit shared by all stages on this host was reached"
}

extension NetworkPool {
    /// Throws `HostFault` or `CancellationError`.
    func takeForStep() async throws -> RunRequest.Network {
        do { return .nat(try await take()) } catch  where !(error is CancellationError) { throw HostFault("\(error)") }
    }
}

extension StepOutput {
    var isError: Bool { if case .error = self { true } else { false } }
}
