// A client's certificate before it ends: a node gives it the next one, or people are told in time.
import CommandSupport
import MeshProtocol
package import NodeState
import PKI
import Settings
import TLS

extension MeshClient {
    /// For nodes to say whether they renew it: for this command the old one is good enough.
    private static let renewalTimeMax = Duration.seconds(2)

    /// Seconds in which a stopped build can still complete its record.
    private static let loginMargin: Int64 = 5

    /// Why a job has to stop its build now: nodes are about to close its connections.
    package var loginExpiry: String? {
        guard own.subject.job != nil, Clock.seconds + Self.loginMargin > own.notAfter else { return nil }
        return "the login of \(own.name) expires at \(Clock.text(own.notAfter)); " + MeshIdentity.advice(own)
    }

    /// Does nothing while two thirds of its time are not over. That of a node is renewed by the node.
    func keepCertificate() async {
        guard own.subject.job == nil, own.needsRenewal(Clock.seconds) else { return }
        guard !settings.isFromEnvironment else {
            return warn(
                "the certificate of \(own.name) expires at \(Clock.text(own.notAfter)); " + MeshIdentity.advice(own))
        }
        let problem = own.role == .node ? "its node has not renewed it" : await renew()
        guard let problem else { return }
        warn(
            "the certificate of \(own.name) expires at \(Clock.text(own.notAfter)); run `weft ca renew \(own.name)` on "
                + "the host with the CA key (\(problem))")
    }

    /// For a client that outlives its certificate: new links get what the files hold now, renewed if that is due. Throws when
    /// the files are of no use.
    package func refreshCertificate() async throws {
        let read = try files.read(for: settings)
        try context.replace(by: read.settings(.client))
        guard read.peer.needsRenewal(Clock.seconds), read.peer.role != .node, !settings.isFromEnvironment else {
            return
        }
        // Each build tries again, and warns its caller.
        _ = await renew()
    }

    /// Why there is no new one; nil when there is.
    private func renew() async -> String? {
        await withTaskGroup(of: String?.self) { group in
            group.addTask {
                guard let nodes = try? await members() else { return "no node is reachable" }
                do {
                    return try await renew(from: nodes, CertificateRenewal.asking(over: links))
                } catch { return "\(error)" }
            }
            group.addTask {
                try? await Task.sleep(for: Self.renewalTimeMax)
                return "the renewal request timed out"
            }
            defer { group.cancelAll() }
            return await group.next() ?? nil
        }
    }

    /// New links of this command begin with the new certificate. Gives why there is none; nil when there is.
    package func renew(from nodes: [NodePlace], _ ask: @escaping CertificateRenewal.Asking) async throws -> String? {
        switch try await renewal.renew(from: nodes, ask) {
        case .failed(let reason): return reason
        case .renewed(let peer, _):
            // Where the folder is a copy that is thrown away, nobody would know before the original ends.
            warn(
                "the certificate of \(peer.name) was renewed until \(Clock.text(peer.notAfter)), in "
                    + "\(settings.certificate). Update any copies of it on other hosts")
        case .notDue: break
        }
        // Where it is not due any more, another command of this host has renewed it.
        try context.replace(by: files.read().settings(.client))
        return nil
    }

    private func members() async throws -> [NodePlace] {
        let places = try await desk().members().rows.filter { $0.state == .alive }.compactMap { row in
            PeerAddress(row.peerAddress).map { NodePlace(name: row.name, address: $0) }
        }
        // Where there is not time enough for all, the next command asks others first.
        return places.shuffled()
    }
}
