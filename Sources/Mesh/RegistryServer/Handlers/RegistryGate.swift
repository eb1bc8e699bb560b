// Checks the rights of a request, and answers the base path and token requests.
import HTTPMessages
import HTTPTypes

/// `RegistryGate` refuses callers that lack a right, and counts those refusals. Handlers call it before they read the store.
struct RegistryGate: Sendable {
    let rights: any RegistryRights
    let contents: any RegistryContents
    let counterBook: CounterBook

    /// The refusal is the same whether or not the repo exists.
    func require(_ action: RegistryAction, _ repo: RepoName?, _ request: RegistryRequest) async throws {
        switch await rights.may(action, repo, request.asker) {
        case .allowed: return
        case .unauthorized(let challenge):
            counterBook.change { $0.refusedByRights += 1 }
            throw RegistryRefusal(
                .unauthorized, "authentication required: credentials are missing or insufficient",
                fields: [.wwwAuthenticate: challenge])
        case .denied(let reason):
            counterBook.change { $0.refusedByRights += 1 }
            throw RegistryRefusal(.denied, reason)
        }
    }

    /// Only builds publish into a project of this node.
    func requireWritable(_ repo: RepoName) throws {
        guard try !contents.isReadOnly(repo) else {
            throw RegistryRefusal(.denied, "\(repo) is read-only: it is a project that is built on this node")
        }
    }

    func base(_ request: RegistryRequest) async throws -> ServedResponse {
        try await require(.pull, nil, request)
        return .document(Array("{}".utf8))
    }

    func token(_ request: RegistryRequest) async throws -> ServedResponse {
        guard let token = await rights.token(for: request.asker) else {
            counterBook.change { $0.refusedByRights += 1 }
            throw RegistryRefusal(
                .unauthorized, "invalid credentials", fields: [.wwwAuthenticate: "Basic realm=\"weft\""])
        }
        let document = TokenDocument(token: token.text, accessToken: token.text, expiresIn: token.seconds)
        return .document(try document.json, fields: [.cacheControl: "no-store"])
    }
}
