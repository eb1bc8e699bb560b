// The registry logins of a client, and the tokens that it fetches with them.
import GRPC
import Registry
import Synchronization
import Tasks

/// Keeps no login: the client does, and knows when to run a credential helper again. It uses a login for one repository, and
/// a `registrytoken`, only in `FetchToken` (buildx's dockerconfig/configprovider.go).
final class ClientCredentials: TokenDelegate {
    private struct Reply: ProtoMessage {
        var user = ""
        var secret = ""

        mutating func take(_ field: ProtoField) throws(MalformedMessage) {
            if field.tag == 1 { user = try field.text() } else if field.tag == 2 { secret = try field.text() }
        }
    }

    private struct TokenReply: ProtoMessage {
        var token = ""
        var expiresIn: Int64 = 0

        mutating func take(_ field: ProtoField) throws(MalformedMessage) {
            if field.tag == 1 { token = try field.text() } else if field.tag == 2 { expiresIn = try field.number() }
        }
    }

    static let method = service + "Credentials"
    private static let service = "/moby.filesync.v1.Auth/"
    /// The one name for which a client looks up its login for Docker Hub.
    private static let dockerHubHost = "registry-1.docker.io"

    private let channel: any GRPCChannel
    private let flights = SingleFlight<String>()
    /// Nil until the client has said.
    private let allowsFetching = Mutex<Bool?>(nil)

    init(_ channel: any GRPCChannel) { self.channel = channel }

    func credential(for host: String, repository: String?) async throws -> Credential? {
        try await flights.share(host) {
            try await SessionError.explaining("get the client's login for \(host)") {
                try await ask(Self.name(of: host))
            }
        }
    }

    func token(for host: String, realm: String?, service: String?, scopes: [String], timeout: Duration) async throws
        -> DelegatedToken
    {
        let request = ProtoWriter.message {
            $0.text(1, "weft")
            $0.text(2, Self.name(of: host))
            $0.text(3, realm ?? "")
            $0.text(4, service ?? "")
            for scope in scopes { $0.text(5, scope) }
        }
        do {
            guard try await fetchesTokens(for: host) else { return .declined }
            return try await Deadline.within(timeout, otherwise: GRPCStatus(.deadlineExceeded, "")) { [channel] in
                let reply = try await channel.unary(Self.service + "FetchToken", request, reply: TokenReply.self)
                return .fetched(reply.token, expiresIn: reply.expiresIn)
            }
        } catch let status as GRPCStatus {
            try Task.checkCancellation()
            // Only the text tells: it has the HTTP status, or the code of the token server's error document.
            if status.message.lowercased().utf8.firstRange(of: " unauthorized".utf8) != nil { return .denied }
            return status.code == .deadlineExceeded ? .timedOut : .failed(reason: "\(status)")
        }
    }

    /// Only this call tells of BUILDKIT_NO_CLIENT_TOKEN. The key in its reply is for sharing tokens between sessions, which
    /// weft never does.
    private func fetchesTokens(for host: String) async throws -> Bool {
        if let known = allowsFetching.withLock({ $0 }) { return known }
        var allows = true
        do {
            let request = ProtoWriter.message { $0.text(1, Self.name(of: host)) }
            _ = try await channel.unary(Self.service + "GetTokenAuthority", request, reply: BytesMessage.self)
        } catch let status as GRPCStatus where [.unavailable, .unimplemented].contains(status.code) { allows = false }
        try Task.checkCancellation()
        allowsFetching.withLock { $0 = allows }
        return allows
    }

    private static func name(of host: String) -> String {
        ["docker.io", "index.docker.io"].contains(host) ? dockerHubHost : host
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
