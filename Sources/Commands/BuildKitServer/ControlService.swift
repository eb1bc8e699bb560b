// Answers BuildKit's control and gateway APIs: joins the calls of each build, and keeps callers apart.
import BuildDriver
import BuildKitSession
import CommandSupport
import GRPC
import HTTPMessages
import Sandbox
import Stages
import Synchronization
import Tasks

final class ControlService: GRPCHandler {
    private static let control = "/moby.buildkit.v1.Control/"
    private static let gateway = "/moby.buildkit.v1.frontend.LLBBridge/"
    private static let content = "/containerd.services.content.v1.Content/"
    private static let drainTimeout = Duration.milliseconds(500)

    let log: RequestLog
    private let admit: @Sendable (Caller) throws -> CallerRights
    private let worker: WorkerInfo
    private let usage: StoreUsage
    private let history: BuildHistory
    private let server: BuildServer
    private let builds: CallerTable<ServedBuild>
    private let sessions: CallerTable<ClientSession>
    private let commands = Mutex(CommandTable())

    /// - Parameters:
    ///   - mesh: nil for a server without one.
    ///   - admit: asked at each call.
    init(
        _ server: BuildServer, _ settings: ServerSettings, mesh: MeshHistory?, log: RequestLog,
        admit: @escaping @Sendable (Caller) throws -> CallerRights
    ) {
        self.server = server
        self.admit = admit
        self.log = log
        builds = CallerTable("build", limit: settings.buildsMax)
        // buildx hides the error of a refused session, so the limit of builds must be met first.
        sessions = CallerTable("session", limit: 4 * max(settings.buildsMax, 1024))
        let support = HostPlatforms.detect()
        worker = WorkerInfo(platforms: [support.host] + support.alsoNative + support.emulated)
        usage = StoreUsage(server.host.store, coversBuildCache: mesh == nil)
        history = BuildHistory(mesh: mesh)
    }

    var load: FairLimit { builds.load }

    /// Stops the builds for whose certificates there is a `reason`.
    func stopBuilds(_ reason: ([UInt8]?) -> GRPCStatus?) {
        for (certificate, builds) in Dictionary(grouping: builds.values, by: \.caller.certificate) {
            if let status = reason(certificate) { for build in builds { build.abort(status) } }
        }
    }

    func headers(for method: String) -> GRPCMetadata {
        method == Self.control + "ListenBuildHistory" ? BuildHistory.listHeaders : GRPCMetadata()
    }

    func handle(_ call: GRPCCall) async throws {
        let rights: CallerRights
        do { rights = try admit(call.caller) } catch let status as GRPCStatus {
            log.note(refusal: status, of: call.caller)
            throw status
        }
        do { try await route(call, rights) } catch let refusal as ShareExceeded {
            log.note(refusal: refusal.status, of: call.caller)
            throw refusal.status
        }
    }

    private func route(_ call: GRPCCall, _ rights: CallerRights) async throws {
        switch call.method {
        case Self.control + "ListWorkers": try await call.stream.send(worker.listWorkersResponse)
        case Self.control + "Info": try await call.stream.send(worker.infoResponse)
        case Self.control + "Session": try await serveSession(call, rights)
        case Self.control + "Solve": try await solve(call, rights)
        case Self.control + "Status":
            let ref = try await call.stream.receive(RefMessage.self).ref
            if try await history.sendLog(ref, for: rights, over: call.stream) { return }
            try await build(ref, of: rights).progress.send(to: call.stream)
        case Self.control + "ListenBuildHistory": try await history.list(for: rights, over: call.stream)
        case Self.control + "UpdateBuildHistory": try await history.update(for: rights.key, over: call.stream)
        case Self.content + "Info": try await history.describeBlob(for: rights.key, over: call.stream)
        case Self.content + "Read": try await history.sendBlob(for: rights.key, over: call.stream)
        case Self.control + "DiskUsage": try await usage.list(for: rights.key, over: call.stream)
        case Self.control + "Prune": try await usage.prune(for: rights.key, over: call.stream)
        case Self.gateway + "Ping": try await call.stream.send(Capabilities.pongResponse(worker))
        case Self.gateway + "Solve":
            let request = try await call.stream.receive(GatewaySolve.self)
            let ref = Self.ref(of: call)
            let response = try await build(ref, of: rights).answer(request) { builds[$0, of: rights.key] }
            try await call.stream.send(response)
        case Self.gateway + "Evaluate":
            try await build(Self.ref(of: call), of: rights).evaluate()
            try await call.stream.send([])
        case Self.gateway + "Return":
            let failure = try await call.stream.receive(GatewayReturn.self).failure
            try await build(Self.ref(of: call), of: rights).end(failure: failure)
            try await call.stream.send([])
        case Self.gateway + "NewContainer", Self.gateway + "ExecProcess":
            throw GRPCStatus(.unimplemented, Refusal.debugger)
        case Self.gateway + "StatFile": try await statFile(call, rights)
        case Self.gateway + "ReadFile": try await readFile(call, rights)
        case Self.gateway + "ReadDir": throw GRPCStatus(.unimplemented, Refusal.rawLLB)
        default: throw GRPCStatus(.unimplemented, "weft does not support the call \(call.method.prefix(200))")
        }
    }

    private func statFile(_ call: GRPCCall, _ rights: CallerRights) async throws {
        let request = try await call.stream.receive(FileRequest.self)
        // buildx looks for a policy in a remote context. The build refuses one when it has fetched that context.
        if request.path.hasSuffix(".rego") { throw GRPCStatus(.notFound, "no such file") }
        let file = try await build(Self.ref(of: call), of: rights).file(request)
        let stat = ProtoWriter.message { fields in
            fields.text(1, request.path)
            fields.number(5, Int64(file.count))
        }
        try await call.stream.send(ProtoWriter.message { $0.data(1, present: stat) })
    }

    /// buildx's only range is the first 1,024 bytes of a download. It gets all, since it takes them for the whole bake file
    /// unless they begin an archive (bake/remote.go).
    private func readFile(_ call: GRPCCall, _ rights: CallerRights) async throws {
        let request = try await call.stream.receive(FileRequest.self)
        let file = try await build(Self.ref(of: call), of: rights).file(request)
        try await call.stream.send(ProtoWriter.message { $0.data(1, file) })
    }

    private static func ref(of call: GRPCCall) -> String {
        call.metadata.values(of: "buildkit-controlapi-buildid").first ?? ""
    }

    private func build(_ ref: String, of rights: CallerRights) async throws -> ServedBuild {
        try await builds.arrived(ref, of: rights.key)
    }

    private func serveSession(_ call: GRPCCall, _ rights: CallerRights) async throws {
        guard let id = ClientSession.id(in: call.metadata) else {
            throw GRPCStatus(.invalidArgument, "the session has no id")
        }
        try await GRPCTunnel.run(over: call.stream) { tunnel in
            let session = ClientSession(
                tunnel, metadata: call.metadata, storage: StoredPacks(store: server.host.store), owner: rights.key,
                threads: server.host.threads)
            try await sessions.holding(session, as: id, of: rights) { await tunnel.ended() }
        }
    }

    private func solve(_ call: GRPCCall, _ rights: CallerRights) async throws {
        let request = try await call.stream.receive(ControlSolve.self)
        let build = ServedBuild(request, for: call.caller)
        let new = CommandTable.Command(
            nonce: String(UInt128.random(in: 0 ... .max), radix: 16), startedAt: Clock.milliseconds())
        let command = commands.withLock { $0.begin(on: call.caller.connection, else: new) }
        defer { commands.withLock { $0.end(on: call.caller.connection, at: Clock.milliseconds()) } }
        let host = ServedBuild.Host(server: server, rights: rights, command: command) {
            [sessions] in try await sessions.arrived($0, of: rights.key)
        }
        try await builds.holding(build, as: request.ref, of: rights) {
            let start = ContinuousClock.now
            let result = await history.recording(build, of: rights.key) { await build.run(on: host) }
            log.note(build, of: rights, hasFailed: (try? result.get()) == nil, took: start.duration(to: .now))
            await drain(session: request.session, of: rights)
            let response = try result.get()
            try await call.stream.send(ProtoWriter.message { $0.map(1, response) })
        }
    }

    /// BuildKit's client closes its session when `Solve` is answered. It misreads any message that is still on its way then
    /// (session/grpchijack/dial.go), and waits a second for that error. A round trip leaves no such message.
    private func drain(session id: String, of rights: CallerRights) async {
        guard !id.isEmpty else { return }
        try? await Deadline.within(Self.drainTimeout, otherwise: CancellationError()) { [sessions] in
            try await sessions.arrived(id, of: rights.key).checkHealth()
        }
    }
}
