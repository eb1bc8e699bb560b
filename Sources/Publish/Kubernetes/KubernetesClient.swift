// Authenticated requests to one cluster's API.
package import HTTPClient
package import HTTPTypes
import Synchronization

package final class KubernetesClient: Sendable {
    private let access: KubernetesAccess
    private let limits: APIClient.Limits
    /// A connection keeps the certificate that it was opened with, so a new certificate needs a new client.
    private let current = Mutex<(certificate: ClientCertificate?, client: APIClient)?>(nil)

    package init(_ access: KubernetesAccess, limits: APIClient.Limits) {
        self.access = access
        self.limits = limits
    }

    package var server: String { access.server }

    /// Any status is a response. It is sent again only after a 401, once, if there is a newer credential.
    package func send(_ method: HTTPRequest.Method, _ path: String, body: [UInt8]? = nil) async throws -> APIResponse {
        let credential = try await access.credential()
        let response = try await send(method, path, body, as: credential)
        guard response.status == 401 else { return response }
        let renewed = try await access.credential(replacing: credential)
        return renewed == credential ? response : try await send(method, path, body, as: renewed)
    }

    private func send(
        _ method: HTTPRequest.Method, _ path: String, _ body: [UInt8]?, as credential: ClusterCredential
    ) async throws -> APIResponse {
        var headers = HTTPFields(access.impersonation)
        headers[.accept] = "application/json"
        headers[.authorization] = credential.authorization
        let client = current.withLock { current in
            if let current, current.certificate == credential.certificate { return current.client }
            let client = access.client(for: credential, limits: limits)
            current = (credential.certificate, client)
            return client
        }
        return try await client.send(method, server + path, headers, body: body)
    }
}
