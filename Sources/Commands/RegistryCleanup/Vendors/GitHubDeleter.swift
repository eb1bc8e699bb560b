// Deletes package versions through GitHub's REST API: a version is a manifest with its tags.
import Digests
import HTTPClient
import HTTPTypes
import Images
import Registry
import Synchronization

final class GitHubDeleter: VendorDeleter {
    private struct Owner: Decodable { let type: String }

    private struct Version: Decodable {
        let id: Int64
        /// The manifest's digest.
        let name: String
    }

    private let api: VendorAPI
    private let options: VendorOptions
    /// The path of each version, by digest.
    private let versions = Mutex<[String: String]>([:])
    /// Looked up once: each request counts against the rate limit.
    private let listPath = Mutex<String?>(nil)

    private static let pageSize = 100
    private static let pagesMax = 20_000

    init(_ api: VendorAPI, _ options: VendorOptions) {
        self.api = api
        self.options = options
    }

    func authenticate(for repository: RepositoryName) async throws { _ = try await versionsPath(repository) }

    /// Lists all versions first: deletions would shift the pages.
    func prepare(_ repository: RepositoryName) async throws { try await list(repository, until: nil) }

    private func versionsPath(_ repository: RepositoryName) async throws -> String {
        if let path = listPath.withLock({ $0 }) { return path }
        let parts = repository.path.split(separator: "/", maxSplits: 1).map(String.init)
        guard parts.count == 2 else {
            throw CleanupError("\(repository) is not a GitHub package: write \(repository.registry)/OWNER/PACKAGE")
        }
        let owner = try await get(Owner.self, "/users/\(parts[0])", to: "look up the owner of \(repository)").value
        let path =
            "/\(owner.type == "User" ? "users" : "orgs")/\(parts[0])/packages/container/"
            + "\(APIClient.encoded(parts[1]))/versions"
        listPath.withLock { $0 = path }
        return path
    }

    /// - Parameter digest: ends the listing at its page; the newest versions come first.
    private func list(_ repository: RepositoryName, until digest: String?) async throws {
        let list = try await versionsPath(repository)
        for page in 1...Self.pagesMax {
            let (listed, response) = try await get(
                [Version].self, "\(list)?per_page=\(Self.pageSize)&page=\(page)",
                to: "list the versions of \(repository)")
            versions.withLock { for version in listed { $0[version.name] = "\(list)/\(version.id)" } }
            if listed.contains(where: { $0.name == digest }) { return }
            let links = HTTPField.Name("Link").map { response.headers[values: $0] } ?? []
            if listed.isEmpty || (listed.count < Self.pageSize && LinkHeader.next(in: links) == nil) { return }
        }
        throw CleanupError("\(repository) has more than \(Self.pagesMax) pages of versions")
    }

    func delete(_ deletion: Deletion) async throws {
        let digest = deletion.digest.description
        if versions.withLock({ $0[digest] }) == nil {
            if try await api.isGone(deletion) { return }
            try await list(deletion.repository, until: digest)
        }
        guard let path = versions.withLock({ $0[digest] }) else {
            throw DeletionRejected(description: "cannot delete \(deletion.name): \(api.address) lists no version of it")
        }
        let response = try await send(.delete, path)
        if (200..<300).contains(response.status) { return }
        if response.status == 404, try await api.isGone(deletion) { return }
        let failure = api.failure(to: "delete \(deletion.name)", response, advice: advice)
        // The last tagged version of a package, or a public one with more than 5,000 downloads.
        if response.status == 400 { throw DeletionRejected(description: failure.description) }
        throw failure
    }

    private var advice: String {
        "Give a token with the scopes read:packages and delete:packages with \(options.flag)-github-token"
    }

    private func get<Value: Decodable>(_ type: Value.Type, _ path: String, to action: String) async throws
        -> (value: Value, response: APIResponse)
    {
        let response = try await send(.get, path)
        guard response.status == 200, let value = VendorAPI.decoded(type, response.body) else {
            throw api.failure(to: action, response, advice: advice)
        }
        return (value, response)
    }

    private func send(_ method: HTTPRequest.Method, _ path: String) async throws -> APIResponse {
        guard let token = options.githubToken else {
            throw CleanupError("GitHub Packages (github) deletes only through its own API. \(advice)")
        }
        return try await api.send(method, path) {
            [.accept: "application/vnd.github+json", .authorization: "Bearer " + token]
        }
    }
}
