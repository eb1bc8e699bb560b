// Deletes tags through the Docker Hub API: its registry does not delete a manifest that has a tag.
import HTTPTypes
import Images
import Registry
import Synchronization

final class DockerHubDeleter: VendorDeleter {
    private let api: VendorAPI
    private let options: VendorOptions
    private let session = Mutex<String?>(nil)

    init(_ api: VendorAPI, _ options: VendorOptions) { (self.api, self.options) = (api, options) }

    func authenticate(for repository: RepositoryName) async throws { _ = try await token(rejected: nil) }

    func delete(_ deletion: Deletion) async throws {
        for tag in deletion.tags where try await api.registry.isCurrent(tag, of: deletion) {
            let path = "/v2/repositories/\(deletion.repository.path)/tags/\(tag)/"
            let first = try await token(rejected: nil)
            var response = try await api.send(.delete, path, [.authorization: "Bearer " + first])
            // A session lasts ten minutes.
            if response.status == 401, case let second = try await token(rejected: first), second != first {
                response = try await api.send(.delete, path, [.authorization: "Bearer " + second])
            }
            if (200..<300).contains(response.status) { continue }
            if response.status == 404, try await !api.registry.isCurrent(tag, of: deletion) { continue }
            throw api.failure(to: "delete \(deletion.repository):\(tag)", response, advice: advice)
        }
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
        let response = try await api.send(.post, "/v2/auth/token", [:], body: body)
        guard response.status == 200 else { throw api.failure(to: "log in", response, advice: advice) }
        guard let token = VendorAPI.decoded(Session.self, response.body)?.token else {
            throw CleanupError("cannot log in at \(api.address): the response has no access token")
        }
        session.withLock { $0 = token }
        return token
    }
}
