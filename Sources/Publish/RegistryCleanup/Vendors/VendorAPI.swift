// Requests to a vendor's API, which deletes what its registry serves.
import Digests
import FoundationEssentials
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
    private let client: APIClient

    init(_ address: APIAddress, _ registry: RegistryClient, _ configuration: RegistryConfiguration) {
        (self.address, self.registry, self.configuration) = (address, registry, configuration)
        client = APIClient(vendorOf: configuration)
    }

    /// - Parameters:
    ///   - headers: evaluated for each attempt, since a signature expires.
    ///   - isThrottled: for an API that says so with another status than 429.
    func send(
        _ method: HTTPRequest.Method, _ path: String, _ headers: @autoclosure () -> HTTPFields, body: [UInt8]? = nil,
        isThrottled: (APIResponse) -> Bool = { _ in false }
    ) async throws -> APIResponse {
        do {
            return try await APIClient.retrying(configuration, isThrottled: isThrottled) {
                var fields = headers()
                fields[.userAgent] = configuration.userAgent
                return try await client.send(method, address.description + path, fields, body: body)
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
        for tag in deletion.tags where try await registry.isCurrent(tag, of: deletion) { return false }
        return true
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
}

extension Deletion {
    /// For messages.
    var name: String { "\(repository):\(tags.last ?? digest.short)" }
}
