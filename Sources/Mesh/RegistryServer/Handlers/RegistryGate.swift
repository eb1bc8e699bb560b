// Checks the rights of a request, and answers the base path and token requests.
import HTTPMessages
import HTTPTypes

/// `RegistryGate` refuses callers that lack a right, and counts those refusals. Handlers call it before they read the store.
struct RegistryGate: Sendable {
    let rights: any RegistryRights
    /// Nil where no caller gets `:local` images.
    let projects: ProjectImages?
    /// Tells a caller without credentials how to get some.
    let loginHint: String?
    let counterBook: CounterBook

    /// The refusal is the same whether or not the repo exists.
    func require(_ action: RegistryAction, _ repo: RepoName?, _ request: RegistryRequest) async throws {
        try require(await rights.may(action, repo, request.asker))
    }

    private func require(_ answer: RightsAnswer) throws {
        switch answer {
        case .allowed: return
        case .unauthorized(let challenge):
            counterBook.change { $0.refusedByRights += 1 }
            throw RegistryRefusal(
                .unauthorized, "authentication required: " + (loginHint ?? "credentials are missing or insufficient"),
                fields: [.wwwAuthenticate: challenge])
        case .denied(let reason):
            counterBook.change { $0.refusedByRights += 1 }
            throw RegistryRefusal(.denied, reason)
        }
    }

    /// The only way to the store's `:local` images. It is nil for a caller that may not have them, who then gets the same
    /// answers as if there were none.
    func localImages(for request: RegistryRequest) -> ProjectImages? {
        rights.mayReadLocalImages(request.asker) ? projects : nil
    }

    func base(_ request: RegistryRequest) async throws -> ServedResponse {
        var asker = request.asker
        asker.asksHowToLogIn = true
        try require(await rights.may(.pull, nil, asker))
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
