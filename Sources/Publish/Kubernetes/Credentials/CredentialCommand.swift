// A program that gives a token or a client certificate, as kubectl runs it (`exec` of a kubeconfig's user).
import FoundationEssentials
import Glibc
import Images
import Linux

struct CredentialCommand: Hashable, Sendable {
    /// `interactiveMode`, in lower case.
    enum Mode: String {
        case never, always
        case ifAvailable = "ifavailable"
    }

    /// With a slash: a path.
    let command: String
    let arguments: [String]
    let environment: [String: String]
    /// Of the ExecCredential API.
    let version: String
    let mode: Mode
    let installHint: String?
    let wantsCluster: Bool

    private static let outputBytesMax = 256 << 10
    private static let timeout = Duration.seconds(60)
    /// Somebody may have to type a password, or to log in with a browser.
    private static let terminalTimeout = Duration.seconds(600)
    private static let hintCharactersMax = 1_000

    /// `spec.cluster` of the request; nil without `provideClusterInfo`.
    func info(_ cluster: Kubeconfig.Cluster, authority: [UInt8]) -> AnyJSON? {
        guard wantsCluster else { return nil }
        var info: [String: AnyJSON] = ["server": .text(cluster.server), "config": cluster.execConfig ?? .null]
        info["tls-server-name"] = cluster.serverName.map(AnyJSON.text)
        info["proxy-url"] = cluster.proxy.map(AnyJSON.text)
        if cluster.skipsVerification { info["insecure-skip-tls-verify"] = .flag(true) }
        if cluster.disablesCompression { info["disable-compression"] = .flag(true) }
        if !authority.isEmpty { info["certificate-authority-data"] = .text(Data(authority).base64EncodedString()) }
        return .object(info)
    }

    func credential(cluster: AnyJSON?) async throws -> ClusterCredential {
        // A background job that reads its terminal is stopped.
        let hasTerminal = tcgetpgrp(STDIN_FILENO) == getpgrp()
        do {
            return try Self.credential(from: await output(cluster, hasTerminal: hasTerminal))
        } catch let error where !(error is CancellationError) {
            var advice = "Run it manually to see why"
            if mode == .always, !hasTerminal { advice = "It needs a terminal (`interactiveMode: Always`)" }
            if let installHint, error as? CommandError == .notFound {
                let hint = installHint.split(whereSeparator: \.isWhitespace).joined(separator: " ")
                advice = PrintableText.escaped(hint, charactersMax: Self.hintCharactersMax)
            }
            throw KubernetesError("the kubeconfig's credential command \(command): \(error). \(advice)")
        }
    }

    private func output(_ cluster: AnyJSON?, hasTerminal: Bool) async throws -> [UInt8] {
        let isInteractive = hasTerminal && mode != .never
        var spec: [String: AnyJSON] = ["interactive": .flag(isInteractive)]
        spec["cluster"] = cluster
        let request = AnyJSON.object([
            "apiVersion": .text(version), "kind": .text("ExecCredential"), "spec": .object(spec),
        ])
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        var variables = environment
        variables["KUBERNETES_EXEC_INFO"] = String(decoding: try encoder.encode(request), as: UTF8.self)
        let (status, bytes) = try await Command(user: command, arguments, variables: variables).output(
            sharing: isInteractive ? .inputAndErrors : .errors, bytesMax: Self.outputBytesMax,
            timeout: hasTerminal ? Self.terminalTimeout : Self.timeout)
        guard status == .exited(0) else { throw KubernetesError("it \(status.text)") }
        return bytes
    }

    private static func credential(from output: [UInt8]) throws -> ClusterCredential {
        let status = (try? JSONDecoder().decode(AnyJSON.self, from: Data(output)))?["status"]
        func text(_ key: String) -> String? { status?[key]?.string.flatMap { $0.isEmpty ? nil : $0 } }
        var credential = ClusterCredential(authorization: text("token").map { "Bearer " + $0 })
        switch (text("clientCertificateData"), text("clientKeyData")) {
        case (let pem?, let key?): credential.certificate = try ClientCertificate(Array(pem.utf8), key: Array(key.utf8))
        case _ where credential.authorization == nil:
            throw KubernetesError("it returned no token, and no client certificate with its key")
        default: break
        }
        // Without a readable time it is used until a 401.
        credential.expiry = text("expirationTimestamp").flatMap { try? Date($0, strategy: .iso8601) }
        return credential
    }
}
