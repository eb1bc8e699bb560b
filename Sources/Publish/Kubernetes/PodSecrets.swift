// Reads and updates existing Secrets in a pod's own namespace, with its service account.
import FoundationEssentials
import HTTPClient
import HTTPTypes

package struct PodSecrets: Sendable {
    package struct Secret: Sendable {
        package let name: String
        /// Has the resource version, so an update fails if another came first.
        fileprivate var object: AnyJSON

        package subscript(key: String) -> String? {
            get {
                object["data"]?[key]?.string.flatMap { Data(base64Encoded: $0) }.map {
                    String(decoding: $0, as: UTF8.self)
                }
            }
            set { object.set(newValue.map { .text(Data($0.utf8).base64EncodedString()) }, at: ["data", key]) }
        }
    }

    private static let limits = APIClient.Limits(
        responseBytesMax: 4 << 20, connectTimeout: .seconds(5), responseTimeout: .seconds(10), idleTimeout: .seconds(10)
    )

    private let client: KubernetesClient
    private let path: String

    package init(environment: [String: String], read: @escaping @Sendable (String) throws -> [UInt8]) throws {
        let configs = KubernetesConfigs(
            base64: [], paths: [], context: nil, usual: "", environment: environment, read: read, isFile: { _ in false }
        )
        guard let (cluster, user) = configs.pod else {
            throw KubernetesError("this is not a pod: $KUBERNETES_SERVICE_HOST is not set")
        }
        client = KubernetesClient(try KubernetesAccess(cluster, user, host: configs.host()), limits: Self.limits)
        path = "/api/v1/namespaces/\(try configs.podNamespace())/secrets/"
    }

    package func read(_ name: String) async throws -> Secret {
        let response = try await client.send(.get, path + name)
        guard response.status == 200, let object = try? JSONDecoder().decode(AnyJSON.self, from: Data(response.body))
        else { throw Self.failure("get", name, response.status) }
        return Secret(name: name, object: object)
    }

    package func update(_ secret: Secret) async throws {
        let body = Array(try JSONEncoder().encode(secret.object))
        let status = try await client.send(.put, path + secret.name + "?fieldManager=weft", body: body).status
        guard status == 200 else { throw Self.failure("update", secret.name, status) }
    }

    /// Without the response's text, which may repeat the data.
    private static func failure(_ verb: String, _ name: String, _ status: Int) -> KubernetesError {
        let reasons = [
            403: "the pod's service account lacks that right", 404: "it does not exist; `helm upgrade` creates it",
            409: "it was changed meanwhile",
        ]
        return KubernetesError("cannot \(verb) the Secret \(name): \(reasons[status] ?? "HTTP \(status)")")
    }
}
