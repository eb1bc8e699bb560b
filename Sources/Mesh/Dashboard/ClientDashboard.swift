// The dashboard on a client's loopback address: it reads the mesh with the client's certificate.
import BuildRecords
import CommandSupport
import Digests
import Glibc
import HTTPMessages
import Linux
import Logging
package import MeshAccess
import MeshProtocol
import NodeState
import PKI
import PeerConnections
import Settings
import Synchronization
import Tasks
import Transport

package final class ClientDashboard: Sendable {
    package struct Links: Sendable {
        package let lasting: String
        /// Good for one visit by this user: other users of the host can read a browser's command line.
        let once: String
    }

    private static let membersLifetime = Duration.seconds(1)

    private let client: MeshClient
    private let token = newToken()
    private let launch = Mutex<(token: String, port: Int)?>(nil)
    private let lastMembers = Mutex<(rows: [MemberRow], time: ContinuousClock.Instant)?>(nil)

    package init(_ client: MeshClient) { self.client = client }

    /// Runs until it is cancelled.
    ///
    /// - Parameter port: nil for the usual one, or any if that is in use.
    package func run(port: Int?, build: String?, ready: (Links) -> Void) async throws {
        let page = if let build { DashboardSettings.page(ofBuild: try await queries.build(build).id) } else { "/#/" }
        let listener: Listener
        do { listener = try await bind(port ?? DashboardSettings.loopback.port) } catch {
            if let port { throw UsageError("--port=\(port): cannot listen there (\(error)): choose another port") }
            listener = try await bind(0)
        }
        let link = "http://\(DashboardSettings.loopback.host):\(listener.port)\(page)?token="
        let once = Self.newToken()
        launch.withLock { $0 = (once, listener.port) }
        ready(Links(lasting: link + token, once: link + once))
        await listener.run()
    }

    private func bind(_ port: Int) async throws -> Listener {
        var logger = Logger(label: "dashboard")
        logger.logLevel = .error
        let refusals = Refusals(at: "dashboard", logger: logger)
        return try await Listener.bind(
            address: DashboardSettings.loopback.host, port: port, tls: nil,
            service: DashboardService(hosts: [], refusals: refusals) { try self.viewer(with: $0, $1) }, limits: .pages,
            refusals: refusals, logger: logger)
    }

    private func viewer(with given: String, _ caller: Caller) throws -> DashboardService.Viewer {
        // Hashes are compared, so the time taken says nothing about a token.
        func matches(_ known: String) -> Bool { BlobDigest(of: Array(known.utf8)) == BlobDigest(of: Array(given.utf8)) }
        let isLaunch = launch.withLock { launch in
            guard let (once, port) = launch, matches(once), LoopbackCaller.isOwnUser(caller.address, connectedTo: port)
            else { return false }
            launch = nil
            return true
        }
        guard isLaunch || matches(token) else {
            throw RecordDenial(
                description: "this address needs the link that the running `weft mesh dashboard` has printed")
        }
        return DashboardService.Viewer(name: client.own.name, mesh: queries, nextToken: token)
    }

    private var queries: MeshQueries {
        let links = client.links
        return MeshQueries(
            links.system, members: { try await self.members() }, desk: { try await links.node(at: $0.address).desk },
            records: links.recordCall)
    }

    /// Asks any known member, so the page outlives the nodes in the client's config.
    private func members() async throws -> [MemberRow] {
        let last = lastMembers.withLock { $0 }
        if let last, last.time.duration(to: .now) < Self.membersLifetime { return last.rows }
        let known = last?.rows.compactMap { NodePlace($0)?.address } ?? []
        let (answer, _) = try await firstAnswer(of: known) { [client] in
            try await client.links.node(at: $0).desk.members()
        }
        let rows = if let answer { answer.rows } else { try await client.desk().members().rows }
        lastMembers.withLock { $0 = (rows, .now) }
        return rows
    }

    private static func newToken() -> String { Hexadecimal.text((0..<16).map { _ in UInt8.random(in: .min ... .max) }) }
}

extension ClientDashboard.Links {
    /// With $BROWSER, or on a desktop with xdg-open; otherwise it does nothing.
    package func openInBrowser(_ environment: [String: String]) throws {
        let variables = environment.filter { !$1.isEmpty }
        let hasDesktop = variables["DISPLAY"] != nil || variables["WAYLAND_DISPLAY"] != nil
        guard let program = variables["BROWSER"] ?? (hasDesktop ? "xdg-open" : nil) else { return }
        _ = try DetachedProcess(
            Command(user: program, [once]).arguments, log: Kernel.open(FileName("/dev/null"), flags: O_WRONLY))
    }
}
