// A client of werf's lock API, as `werf synchronization`, weft and a mesh's voters serve it
// (Publishing.md#http-api).
import FoundationEssentials
import HTTPClient
import HTTPTypes
import TLS

/// The client sends each request to one address after another until one answers. It does not retry beyond that.
package struct LockServer: Sendable {
    /// The server's name, as the subject of a sentence.
    let name: String
    let isMesh: Bool
    private let addresses: LockAddresses
    private let client: APIClient

    /// A server that waits for its own quorum may take a while to answer.
    private static let answerTime = Duration.seconds(10)
    /// The timeout of renewals and releases: a holder must know before its lease ends, and a release should delay
    /// nobody.
    private static let quickAnswerTime = Duration.seconds(4)

    /// `address`: as `SynchronizationAddress` gives it. `environment` may name proxies.
    package init(_ address: String, environment: [String: String] = [:]) {
        client = APIClient(
            tls: CertificatePlaces(environment).tls(), proxies: ProxySettings(environment), limits: .locks)
        name = "the lock server \(address)"
        isMesh = false
        addresses = LockAddresses { [address] }
    }

    /// Uses the voters of a mesh, each of which serves all locks. `addresses` returns the URLs of those that answer,
    /// and throws `LockError` when none serves locks.
    package init(ofMesh addresses: @escaping @Sendable () async throws -> [String]) {
        name = "the mesh"
        isMesh = true
        // Like every connection to a node, without a proxy.
        client = APIClient(tls: CertificatePlaces().tls(), proxies: ProxySettings([:]), limits: .locks)
        self.addresses = LockAddresses(addresses)
    }

    /// Asks the server for a new client ID.
    func newClientID() async throws -> String {
        let (answer, _) = try await ask(ClientIDAnswer.self, "new-client-id", [String: String](), Self.answerTime)
        guard answer.err.isEmpty, ClientID.isName(answer.clientID) else {
            throw TransientLockError("it returned no client id: \(APIClient.shown(Array(answer.err.utf8)))")
        }
        return answer.clientID
    }

    /// Nil when somebody holds the lock.
    func acquire(_ name: String, client: String) async throws -> LockHandle? {
        let request = AcquireRequest(lockName: name, opts: .init(shared: false, acquirerId: ""))
        let (answer, address) = try await ask(LockAnswer.self, Self.path(.acquire, client), request, Self.answerTime) {
            if let trouble = $0.trouble { throw TransientLockError(APIClient.shown(Array(trouble.utf8))) }
        }
        switch (LockRefusal(rawValue: answer.err), answer.lockHandle) {
        case (.shouldWait?, _):
            // The next try goes to another voter, in case this one is behind the others.
            addresses.postpone(address)
            return nil
        case (nil, let handle?) where answer.err.isEmpty && handle.lockName == name && !handle.uuid.isEmpty:
            return handle
        default: throw Self.trouble(answer)
        }
    }

    func renew(_ handle: LockHandle, client: String) async throws { try await change(.renew, handle, client) }

    func release(_ handle: LockHandle, client: String) async throws { try await change(.release, handle, client) }

    private func change(_ verb: LockVerb, _ handle: LockHandle, _ client: String) async throws {
        let (answer, _) = try await ask(
            LockAnswer.self, Self.path(verb, client), HandleRequest(handle), Self.quickAnswerTime)
        if let refusal = LockRefusal(rawValue: answer.err) { throw refusal }
        guard answer.err.isEmpty else { throw Self.trouble(answer) }
    }

    private static func trouble(_ answer: LockAnswer) -> TransientLockError {
        TransientLockError(
            answer.err.isEmpty ? "it returned a different lock" : APIClient.shown(Array(answer.err.utf8)))
    }

    private static func path(_ verb: LockVerb, _ client: String) -> String { client + "/locker/" + verb.rawValue }

    /// Returns the first answer that passes `check`, with the address that gave it.
    private func ask<Written: Decodable>(
        _ type: Written.Type, _ path: String, _ body: some Encodable, _ limit: Duration,
        check: (Written) throws -> Void = { _ in }
    ) async throws -> (Written, address: String) {
        let sent = Array(try JSONEncoder().encode(body))
        var trouble = TransientLockError("none of its voters responds")
        for address in try await addresses.all() {
            do {
                let answer = try await ask(type, at: address + "/" + path, sent, limit)
                try check(answer)
                return (answer, address)
            } catch let error as TransientLockError {
                trouble =
                    isMesh
                    ? TransientLockError("its voter at \(address): \(error.reason)", isLasting: error.isLasting) : error
                guard !trouble.isLasting else { throw trouble }
                addresses.postpone(address)
            }
        }
        // Voters come and go.
        addresses.forget()
        throw trouble
    }

    private func ask<Written: Decodable>(
        _ type: Written.Type, at address: String, _ sent: [UInt8], _ limit: Duration
    ) async throws -> Written {
        let answer = try await TransientLockError.catching {
            try await client.send(.post, address, body: sent, timeout: limit)
        }
        guard answer.status == 200 else { throw answer.trouble }
        do {
            return try JSONDecoder().decode(type, from: Data(answer.body))
        } catch { throw TransientLockError("it is not a lock server: \(answer.text)", isLasting: true) }
    }
}
