// Requests to a vendor's API, which deletes what its registry serves.
import Digests
import FoundationEssentials
import HTTPClient
import HTTPTypes
import Images
import Publishing
import Registry

/// One manifest cannot be deleted; others may be.
struct DeletionRejected: Error, CustomStringConvertible {
    let description: String
}

/// A deleter with credentials of its own.
protocol VendorDeleter: ManifestDeleter {
    /// Throws if they are missing, or if it can tell that they are wrong. The repository need not exist.
    func authenticate(for repository: RepositoryName) async throws
}

struct VendorAPI: Sendable {
    let address: APIAddress
    let registry: RegistryClient
    let configuration: RegistryConfiguration
    private let vendor: RegistryVendor
    private let client: APIClient

    init(
        _ vendor: RegistryVendor, _ address: APIAddress, _ registry: RegistryClient,
        _ configuration: RegistryConfiguration
    ) {
        self.address = address
        self.registry = registry
        self.configuration = configuration
        self.vendor = vendor
        client = APIClient(vendorOf: configuration)
    }

    /// - Parameter headers: called for each attempt, since signatures and credentials expire during a wait.
    func send(
        _ method: HTTPRequest.Method, _ path: String, body: [UInt8]? = nil, headers: () async throws -> HTTPFields
    ) async throws -> APIResponse {
        func limit(_ response: APIResponse) -> RateLimit? { vendor.rateLimit(in: response, now: configuration.now()) }
        do {
            return try await APIClient.retrying(configuration.retryPolicy) {
                try await configuration.waitingForRateLimits(at: address.host, limit) {
                    var fields = try await headers()
                    fields[.userAgent] = configuration.userAgent
                    return try await client.send(method, address.description + path, fields, body: body)
                }
            }
        } catch let failure as APIFailure { throw CleanupError(unanswered: "cannot reach \(address): \(failure)") }
    }

    func failure(to action: String, _ response: APIResponse, advice: String = "") -> CleanupError {
        let isDenied = [401, 403, 404].contains(response.status) && !advice.isEmpty
        let text = "cannot \(action) at \(address): \(response.text)" + (isDenied ? ". " + advice : "")
        // Behind a gateway that gave up, the request may still run.
        return [502, 504].contains(response.status) ? CleanupError(unanswered: text) : CleanupError(text)
    }

    /// These APIs answer 404 for what is gone, and for what the credentials may not see: the registry tells which.
    func isGone(_ deletion: Deletion) async throws -> Bool {
        guard deletion.tags.isEmpty else { return try await !registry.hasTag(of: deletion) }
        do {
            _ = try await registry.manifestDigest(.digest(deletion.digest), of: deletion.repository)
            return false
        } catch let error as RegistryError where error.isNotFound { return true }
    }

    static func decoded<Value: Decodable>(_ type: Value.Type, _ bytes: [UInt8]) -> Value? {
        try? JSONDecoder().decode(type, from: Data(bytes))
    }

    static func encoded(_ value: some Encodable) throws -> [UInt8] { Array(try JSONEncoder().encode(value)) }
}

extension RegistryClient {
    /// False for a tag that is gone, or that a build has moved to another manifest since the inventory.
    func isCurrent(_ tag: String, of deletion: Deletion) async throws -> Bool {
        try await digest(at: tag, of: deletion.repository) == deletion.digest
    }

    func hasTag(of deletion: Deletion) async throws -> Bool {
        for tag in deletion.tags where try await isCurrent(tag, of: deletion) { return true }
        return false
    }
}

extension Deletion {
    /// For messages.
    var name: String { tags.last.map { "\(repository):\($0)" } ?? "\(repository)@\(digest)" }
}
