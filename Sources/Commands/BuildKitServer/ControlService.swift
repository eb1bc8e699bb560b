// Answers BuildKit's control and gateway APIs: joins the calls of each build, and keeps callers apart.
import BuildDriver
import BuildKitSession
import CommandSupport
import GRPC
import HTTPMessages
import Sandbox
import Stages

final class ControlService: GRPCHandler {
    /// A build or a session. One caller's ids mean nothing in another's calls.
    private struct Key: Hashable, Sendable {
        let caller: String
        let id: String
    }

    private static let control = "/moby.buildkit.v1.Control/"
    private static let gateway = "/moby.buildkit.v1.frontend.LLBBridge/"
    /// At once; each target of bake is one build with one session.
    private static let buildsMax = 1024
    private static let sessionsMax = 2 * buildsMax
    /// For the call that another one refers to.
    private static let arrivalTimeMax = Duration.seconds(30)

    private let admit: @Sendable (Caller) throws -> CallerRights
    private let worker: WorkerInfo
    private let contexts: ContextCache
    private let server: BuildServer
    private let requiresEntitlements: Bool
    private let builds = Rendezvous<Key, ServedBuild>()
    private let sessions = Rendezvous<Key, ClientSession>()

    /// - Parameter admit: asked at each call.
    init(_ server: BuildServer, requiresEntitlements: Bool, admit: @escaping @Sendable (Caller) throws -> CallerRights)
    {
        (self.server, self.admit, self.requiresEntitlements) = (server, admit, requiresEntitlements)
        let support = HostPlatforms.detect()
        worker = WorkerInfo(platforms: [support.host] + support.alsoNative + support.emulated)
        contexts = ContextCache(storage: StoredPacks(store: server.host.store))
    }

    func handle(_ call: GRPCCall) async throws {
        let rights = try admit(call.caller)
        switch call.method {
        case Self.control + "ListWorkers": try await call.stream.send(worker.listWorkersResponse)
        case Self.control + "Info": try await call.stream.send(worker.infoResponse)
        case Self.control + "Session": try await serveSession(call, rights)
        case Self.control + "Solve": try await solve(call, rights)
        case Self.control + "Status":
            let ref = try await call.stream.receive(RefMessage.self).ref
            try await build(ref, of: rights).progress.send(to: call.stream)
        case Self.control + "Prune", Self.control + "DiskUsage":
            throw GRPCStatus(
                .unimplemented,
                "weft does not support `buildx du` and `buildx prune`: run `weft host cleanup` on the server")
        case Self.gateway + "Ping": try await call.stream.send(Capabilities.pongResponse(worker))
        case Self.gateway + "Solve":
            let (request, ref) = (try await call.stream.receive(GatewaySolve.self), Self.ref(of: call))
            let response = try await build(ref, of: rights).answer(request) { builds[Key(caller: rights.name, id: $0)] }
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
        try await Self.arrived(Key(caller: rights.name, id: ref), in: builds, "build")
    }

    private static func arrived<Value>(_ key: Key, in table: Rendezvous<Key, Value>, _ kind: String) async throws
        -> Value
    {
        if let value = await table.value(of: key, within: arrivalTimeMax) { return value }
        try Task.checkCancellation()
        throw GRPCStatus(.notFound, "the client has no \(kind) \(key.id.prefix(100))")
    }

    /// Keeps `value` in the table while `body` runs.
    private static func holding<Value>(
        _ value: Value, as key: Key, in table: Rendezvous<Key, Value>, _ kind: String, limit: Int,
        _ body: () async throws -> Void
    ) async throws {
        guard table.count < limit else {
            throw GRPCStatus(.resourceExhausted, "the server has \(limit) \(kind)s already: retry later")
        }
        guard table.add(value, as: key) else { throw GRPCStatus(.alreadyExists, "the \(kind) exists already") }
        defer { table.remove(key) }
        try await body()
    }

    private func serveSession(_ call: GRPCCall, _ rights: CallerRights) async throws {
        guard let id = ClientSession.id(in: call.metadata) else {
            throw GRPCStatus(.invalidArgument, "the session has no id")
        }
        try await GRPCTunnel.run(over: call.stream) { tunnel in
            let session = ClientSession(
                tunnel, metadata: call.metadata, cache: contexts, owner: rights.name, threads: server.host.threads)
            try await Self.holding(
                session, as: Key(caller: rights.name, id: id), in: sessions, "session", limit: Self.sessionsMax
            ) { await tunnel.ended() }
        }
    }

    private func solve(_ call: GRPCCall, _ rights: CallerRights) async throws {
        let request = try await call.stream.receive(ControlSolve.self)
        let build = ServedBuild(request)
        let host = ServedBuild.Host(server: server, rights: rights, requiresEntitlements: requiresEntitlements) {
            [sessions] id in
            try await Self.arrived(Key(caller: rights.name, id: id), in: sessions, "session")
        }
        try await Self.holding(
            build, as: Key(caller: rights.name, id: request.ref), in: builds, "build", limit: Self.buildsMax
        ) {
            let response = try await build.run(on: host)
            try await call.stream.send(ProtoWriter.message { $0.map(1, response) })
        }
    }
}
