// The registry logins of a client, each asked for once.
import GRPC
import Registry
import Synchronization
import Tasks

final class ClientCredentials: CredentialSource {
    private struct Reply: ProtoMessage {
        var (user, secret) = ("", "")

        mutating func take(_ field: ProtoField) throws(MalformedMessage) {
            if field.tag == 1 { user = try field.text() } else if field.tag == 2 { secret = try field.text() }
        }
    }

    static let method = "/moby.filesync.v1.Auth/Credentials"
    /// The one name for which a client looks up its login for Docker Hub.
    private static let dockerHubHost = "registry-1.docker.io"

    private let channel: any GRPCChannel
    private let flights = KeyedFlights<String>()
    private let known = Mutex<[String: Credential?]>([:])

    init(_ channel: any GRPCChannel) { self.channel = channel }

    func credential(for host: String, repository: String?) async throws -> Credential? {
        let name = ["docker.io", "index.docker.io"].contains(host) ? Self.dockerHubHost : host
        return try await flights.share(name) {
            if let answer = known.withLock({ $0[name] }) { return answer }
            let answer = try await SessionError.explaining("get the client's login for \(host)") { try await ask(name) }
            known.withLock { $0[name] = .some(answer) }
            return answer
        }
    }

    private func ask(_ host: String) async throws -> Credential? {
        do {
            let reply = try await channel.unary(
                Self.method, ProtoWriter.message { $0.text(1, host) }, reply: Reply.self)
            if reply.secret.isEmpty { return nil }
            return reply.user.isEmpty
                ? .identityToken(reply.secret) : .password(user: reply.user, password: reply.secret)
        } catch let status as GRPCStatus where status.code == .unimplemented { return nil }
    }
}
