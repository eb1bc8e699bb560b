// Reads and writes the ConfigMaps of one namespace.
import FoundationEssentials
import HTTPClient
import HTTPTypes
import Kubernetes

/// This client reads a ConfigMap whole, and writes it back only if nobody has changed it meanwhile.
struct ConfigMaps: Sendable {
    private let namespace: String
    private let client: KubernetesClient

    init(_ access: KubernetesAccess, namespace: String) {
        self.namespace = namespace
        client = KubernetesClient(access, limits: .locks)
    }

    var server: String { client.server }

    /// Returns the whole object. A missing one is created, and so is its namespace.
    func map(_ name: String) async throws -> AnyJSON {
        if let map = try await read(name) { return map }
        let own = Self.object("ConfigMap", name)
        var made = try await ask(.post, path, own)
        if made.status == 404 {
            let space = try await ask(.post, "/api/v1/namespaces", Self.object("Namespace", namespace))
            guard Self.isMade(space) else { throw trouble(space, "create the namespace \(namespace)") }
            made = try await ask(.post, path, own)
        }
        guard Self.isMade(made) else { throw trouble(made, "create the ConfigMap \(name)") }
        guard let map = try await read(name) else { throw TransientLockError("the ConfigMap \(name) was deleted") }
        return map
    }

    /// False when it was changed since it was read: the API compares `resourceVersion`.
    func write(_ map: AnyJSON, as name: String) async throws -> Bool {
        let answer = try await ask(.put, path + "/" + name, map)
        switch answer.status {
        case 200, 201: return true
        case 404, 409: return false
        default: throw trouble(answer, "update the ConfigMap \(name)")
        }
    }

    private var path: String { "/api/v1/namespaces/\(namespace)/configmaps" }

    private func read(_ name: String) async throws -> AnyJSON? {
        let answer = try await ask(.get, path + "/" + name, nil)
        if answer.status == 404 { return nil }
        guard answer.status == 200 else { throw trouble(answer, "read the ConfigMap \(name)") }
        do {
            return try JSONDecoder().decode(AnyJSON.self, from: Data(answer.body))
        } catch { throw TransientLockError("it is not a Kubernetes API: \(answer.text)", isLasting: true) }
    }

    private static func object(_ kind: String, _ name: String) -> AnyJSON {
        .object(["apiVersion": .text("v1"), "kind": .text(kind), "metadata": .object(["name": .text(name)])])
    }

    /// Whether the object was created, by this request or by a concurrent one.
    private static func isMade(_ answer: APIResponse) -> Bool { [200, 201, 409].contains(answer.status) }

    private func trouble(_ answer: APIResponse, _ what: String) -> TransientLockError {
        let trouble = answer.trouble
        return TransientLockError("permission denied to \(what): \(trouble.reason)", isLasting: trouble.isLasting)
    }

    private func ask(_ method: HTTPRequest.Method, _ path: String, _ body: AnyJSON?) async throws -> APIResponse {
        let bytes = try body.map { Array(try JSONEncoder().encode($0)) }
        return try await TransientLockError.catching { try await client.send(method, path, body: bytes) }
    }
}
