// The dashboard over HTTP: the page's files for anybody, and data for the holder of a token.
import BuildRecords
import CommandSupport
import Digests
import FoundationEssentials
package import HTTPMessages
import HTTPTypes
import MeshProtocol
import RPC
import Settings
package import Transport

package struct DashboardService: HTTPService {
    package struct Viewer: Sendable {
        let name: String
        let mesh: MeshQueries
        /// To be used instead of a token that was good for one request.
        let nextToken: String?

        package init(name: String, mesh: MeshQueries, nextToken: String? = nil) {
            self.name = name
            self.mesh = mesh
            self.nextToken = nextToken
        }
    }

    /// With Trusted Types and no policy, the browser refuses to parse any string as markup.
    private static let contentPolicy =
        "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; base-uri 'none'; "
        + "form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'; trusted-types 'none'"

    private let hosts: Set<String>
    private let refusals: Refusals
    private let authenticate: @Sendable (_ token: String, Caller) async throws -> Viewer

    /// - Parameter hosts: accepted in `Host` besides loopback addresses, with any port, as a tunnel may change it.
    package init(
        hosts: Set<String>, refusals: Refusals,
        authenticate: @escaping @Sendable (_ token: String, Caller) async throws -> Viewer
    ) {
        self.hosts = hosts
        self.refusals = refusals
        self.authenticate = authenticate
    }

    @concurrent package func answer(_ request: ServedRequest) async -> ServedResponse {
        guard let host = Endpoint(registry: request.head.authority?.lowercased() ?? ""),
            host.isLoopback || hosts.contains(host.host)
        else {
            refusals.note(.name, of: request.caller.address, "unknown Host")
            return Self.failure(.misdirectedRequest, "unknown host name: use the address in the node's `dashboard.url`")
        }
        guard [.get, .head].contains(request.head.method) else {
            return Self.failure(.methodNotAllowed, "the dashboard is read-only", [.allow: "GET, HEAD"])
        }
        if let file = PageFile(path: request.path) { return Self.response(.ok, file.bytes, type: file.mediaType) }
        guard request.path.hasPrefix("/api/") else { return Self.notFound }
        let viewer: Viewer
        do {
            let words = request.head.headerFields[.authorization]?.split(separator: " ") ?? []
            viewer = try await authenticate(
                words.count == 2 && words[0].lowercased() == "bearer" ? String(words[1]) : "", request.caller)
        } catch {
            refusals.note(.rights, of: request.caller.address, "\(error)")
            return Self.failure(.unauthorized, "\(error)", [.wwwAuthenticate: "Bearer"])
        }
        do {
            return try await Self.route(request.path.split(separator: "/").dropFirst().map(String.init), for: viewer)
                ?? Self.notFound
        } catch {
            return Self.failure(error is RecordError ? .notFound : .badGateway, "\(error)")
        }
    }

    private static func route(_ path: [String], for viewer: Viewer) async throws -> ServedResponse? {
        switch (path.first, path.count) {
        case ("session", 1):
            return try json(["viewer": PeerIdentity.certified(viewer.name), "token": viewer.nextToken])
        case ("nodes", 1): return try json(await viewer.mesh.nodes())
        // newest/LIMIT
        case ("newest", 2):
            guard let limit = UInt16(path[1]) else { return nil }
            return try json(await viewer.mesh.builds(limit: min(Int(limit), MeshQueries.buildsMax)))
        // history/MINUTES/COUNT
        case ("history", 3):
            guard let minutes = UInt16(path[1]), minutes > 0, let count = UInt8(path[2]) else { return nil }
            let start = (Clock.seconds / 60 / Int64(minutes) + 1 - Int64(count)) * Int64(minutes)
            return try json(
                await viewer.mesh.history(UsageQuery(start: UInt32(clamping: start), minutes: minutes, count: count)))
        // usage/DAYS
        case ("usage", 2):
            guard let days = UInt8(path[1]), days > 0 else { return nil }
            return try json(await viewer.mesh.usage(since: Clock.milliseconds() - Int64(days) * 86_400_000))
        case ("builds", 2): return try json(await viewer.mesh.build(path[1]))
        // builds/ID/NODE
        case ("builds", 3): return try json(await viewer.mesh.build(path[1], on: path[2]))
        // builds/ID/NODE/STREAM/OFFSET: as stored, so that a long log costs a node no parsing.
        case ("builds", 5):
            guard Hexadecimal.isText(path[1], count: 16), let offset = UInt32(path[4]),
                let stream = ["stages": RecordStream.stages, "log": .log][path[3]],
                let bytes = try await viewer.mesh.read(RecordChunk(stream, at: Int(offset)), of: path[1], from: path[2])
            else { return nil }
            return response(.ok, bytes, type: "application/octet-stream")
        default: return nil
        }
    }

    private static var notFound: ServedResponse { failure(.notFound, "not found") }

    private static func json(_ value: some Encodable) throws -> ServedResponse {
        response(.ok, Array(try JSONEncoder().encode(value)), type: "application/json")
    }

    private static func failure(_ status: HTTPResponse.Status, _ text: String, _ fields: HTTPFields = [:])
        -> ServedResponse
    {
        var failure = response(status, Array((text + "\n").utf8), type: "text/plain; charset=utf-8")
        failure.head.headerFields += fields
        return failure
    }

    private static func response(_ status: HTTPResponse.Status, _ bytes: [UInt8], type: String) -> ServedResponse {
        let fields: HTTPFields = [
            .contentType: type, .contentSecurityPolicy: contentPolicy, .xContentTypeOptions: "nosniff",
            .cacheControl: "no-store", .crossOriginResourcePolicy: "same-origin",
        ]
        return ServedResponse(HTTPResponse(status: status, headerFields: fields), body: .bytes(bytes))
    }
}
