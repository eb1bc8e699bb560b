// Deletes tags through the Docker Hub API: its registry does not delete a manifest that has a tag.
import HTTPClient
import HTTPTypes
import Images
import Synchronization

final class DockerHubDeleter: VendorDeleter {
    private struct TagMoved: Error {}

    private let api: VendorAPI
    private let options: VendorOptions
    private let session = Mutex<String?>(nil)

    /// For one tag. A session lasts ten minutes, so a new one may expire too, during the wait for a rate limit.
    private static let loginsMax = 2

    init(_ api: VendorAPI, _ options: VendorOptions) {
        self.api = api
        self.options = options
    }

    func authenticate(for repository: RepositoryName) async throws { _ = try await token(rejected: nil) }

    func delete(_ deletion: Deletion) async throws {
        for tag in deletion.tags {
            do { try await delete(tag, of: deletion) } catch is TagMoved { continue }
        }
    }

    private func delete(_ tag: String, of deletion: Deletion) async throws {
        func send(as token: String) async throws -> APIResponse {
            try await api.send(.delete, "/v2/repositories/\(deletion.repository.path)/tags/\(tag)/") {
                // Before each attempt: the tag may move during a wait.
                guard try await api.registry.isCurrent(tag, of: deletion) else { throw TagMoved() }
                return [.authorization: "Bearer " + token]
            }
        }
        var current = try await token(rejected: nil)
        var response = try await send(as: current)
        for _ in 0..<Self.loginsMax {
            guard response.status == 401, case let next = try await token(rejected: current), next != current else {
                break
            }
            current = next
            response = try await send(as: next)
        }
        if (200..<300).contains(response.status) { return }
        if response.status == 404, try await !api.registry.isCurrent(tag, of: deletion) { return }
        let action = "delete \(deletion.repository):\(tag)"
        let refusal = DeletionRefusal(
            status: response.status, message: String(decoding: response.body, as: UTF8.self), in: deletion.repository)
        guard refusal == .protected || [400, 409].contains(response.status) else {
            throw api.failure(to: action, response, advice: advice)
        }
        throw DeletionRejected(description: api.failure(to: action, response).description)
    }

    private var advice: String {
        "Give an account that may delete with \(options.flag)-docker-hub-username and "
            + "\(options.flag)-docker-hub-password, or its JWT with \(options.flag)-docker-hub-token"
    }

    private func token(rejected: String?) async throws -> String {
        if let token = session.withLock({ $0 }) ?? options.dockerHubToken, token != rejected { return token }
        guard let user = options.dockerHubUsername, let password = options.dockerHubPassword else {
            if let rejected { return rejected }
            throw CleanupError("Docker Hub (dockerhub) deletes only through its own API. \(advice)")
        }
        struct Session: Decodable {
            let token: String
            enum CodingKeys: String, CodingKey { case token = "access_token" }
        }
        let body = try VendorAPI.encoded(["identifier": user, "secret": password])
        let response = try await api.send(.post, "/v2/auth/token", body: body) { [:] }
        guard response.status == 200 else { throw api.failure(to: "log in", response, advice: advice) }
        guard let token = VendorAPI.decoded(Session.self, response.body)?.token else {
            throw CleanupError("cannot log in at \(api.address): the response has no access token")
        }
        session.withLock { $0 = token }
        return token
    }
}
