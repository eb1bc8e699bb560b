// The part of Kubernetes that locks need: namespaces and ConfigMaps with versions, behind client certificates.
import Foundation
import HTTPMessages
import HTTPTypes
import LinkTesting
import Synchronization
import TLS

@testable import Kubernetes

final class ClusterAPI: Sendable {
    struct State {
        var namespaces: Set<String> = ["default"]
        var maps: [String: AnyJSON] = [:]
        var version = 0
        var conflicts = 0
        /// Who was asked as.
        var authorizations: Set<String> = []
        /// Of the next writes so many meet another writer.
        var rivals = 0
        var status: Int?
    }

    let state = Mutex(State())

    func answer(_ request: ServedRequest, _ body: [UInt8]) -> SmallServer.Answer {
        state.withLock { state in
            state.authorizations.insert(request.head.headerFields[.authorization] ?? "")
            if let status = state.status { return (status, Array(#"{"message":"no"}"#.utf8)) }
            let object = try? JSONDecoder().decode(AnyJSON.self, from: Data(body))
            let words = request.path.split(separator: "/").dropFirst(2).map(String.init)
            guard let (status, answer) = Self.answer(request.head.method.rawValue, words, object, &state) else {
                return (404, Array(#"{"kind":"Status","reason":"NotFound"}"#.utf8))
            }
            return (status, answer.flatMap { try? JSONEncoder().encode($0) }.map { Array($0) } ?? [])
        }
    }

    /// `path`: behind /api/v1. Nil: not found.
    private static func answer(
        _ method: String, _ path: [String], _ object: AnyJSON?, _ state: inout State
    ) -> (Int, AnyJSON?)? {
        let name = object?["metadata"]?["name"]?.string ?? ""
        if path == ["namespaces"], method == "POST" {
            return state.namespaces.insert(name).inserted ? (201, object) : (409, nil)
        }
        guard path.count >= 3, path[2] == "configmaps", state.namespaces.contains(path[1]) else { return nil }
        let key = path[1] + "/" + (path.count > 3 ? path[3] : name)
        switch method {
        case "GET": return state.maps[key].map { (200, $0) }
        case "POST":
            guard state.maps[key] == nil else { return (409, nil) }
            return (201, keep(object, key, &state))
        case "PUT":
            guard let known = state.maps[key] else { return nil }
            if state.rivals > 0 {
                state.rivals -= 1
                _ = keep(known, key, &state)
            }
            guard object?["metadata"]?["resourceVersion"] == state.maps[key]?["metadata"]?["resourceVersion"] else {
                state.conflicts += 1
                return (409, nil)
            }
            return (200, keep(object, key, &state))
        default: return (405, nil)
        }
    }

    private static func keep(_ object: AnyJSON?, _ key: String, _ state: inout State) -> AnyJSON? {
        state.version += 1
        var object = object
        object?.set(.text(String(state.version)), at: ["metadata", "resourceVersion"])
        state.maps[key] = object
        return object
    }

    /// Serves with a certificate of its own authority, and lets in who has one of it.
    func run(_ body: (Int) async throws -> Void) async throws {
        let files = ClusterCertificates.shared
        var settings = TLSSettings(
            side: .server, protocols: ["http/1.1"],
            identity: TLSSettings.Identity(certificates: files.bytes("server.pem"), key: files.bytes("server.key")),
            authorities: files.bytes("ca.pem"))
        settings.leastVersion = .tls12
        try await SmallServer.run(tls: try CurrentTLSContext(settings), answer, body)
    }
}

/// Made once per run by the openssl command.
struct ClusterCertificates: Sendable {
    static let shared = ClusterCertificates()
    let folder: String

    private static let script = """
        new="-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes"
        openssl req -x509 $new -keyout ca.key -out ca.pem -days 30 -subj /CN=kubernetes \\
            -addext basicConstraints=critical,CA:TRUE -addext keyUsage=critical,keyCertSign
        for name in server client; do
            openssl req $new -keyout $name.key -subj /CN=$name -out $name.csr
            printf "subjectAltName=DNS:localhost,IP:127.0.0.1\\nextendedKeyUsage=serverAuth,clientAuth\\n" > $name.ext
            openssl x509 -req -in $name.csr -CA ca.pem -CAkey ca.key -CAcreateserial -days 10 -out $name.pem \\
                -extfile $name.ext
        done
        """

    private init() {
        folder = NSTemporaryDirectory() + "cluster-\(ProcessInfo.processInfo.processIdentifier)"
        try? FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
        let made = run("/bin/sh", ["-euc", Self.script], in: folder)
        precondition(made.status == 0, "openssl made no certificates: \(made.output)")
    }

    func bytes(_ file: String) -> [UInt8] {
        (try? Data(contentsOf: URL(fileURLWithPath: folder + "/" + file))).map { [UInt8]($0) } ?? []
    }

    func base64(_ file: String) -> String { Data(bytes(file)).base64EncodedString() }
}
