// Authenticated requests to one cluster's API.
package import HTTPTypes
package import Registry

package struct KubernetesClient: Sendable {
    package let server: String
    private let token: KubernetesToken
    private let client: APIClient

    /// `environment` may name proxies.
    package init(_ access: KubernetesAccess, limits: APIClient.Limits, environment: [String: String]) {
        server = access.server
        token = access.token
        client = APIClient(tls: access.tls, proxies: ProxySettings(environment), limits: limits)
    }

    /// One attempt; any status is a response.
    package func send(_ method: HTTPRequest.Method, _ path: String, body: [UInt8]? = nil) async throws -> APIResponse {
        var headers: HTTPFields = [.accept: "application/json"]
        if let token = try await token.text() { headers[.authorization] = "Bearer " + token }
        let response = try await client.send(method, server + path, headers, body: body)
        if response.status == 401 { token.forget() }
        return response
    }
}
