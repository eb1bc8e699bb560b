// A client's certificate, key and nodes as one line of text, for a secret variable of a CI system.
import CommandSupport
import FoundationEssentials
import Linux
import PKI
import Settings
import Synchronization

package struct MeshIdentity: Codable {
    private static let prefix = "weft-identity-1."
    /// Names a file with the text, which is read at each use.
    private static let fileVariable = "WEFT_MESH_IDENTITY_FILE"
    /// The fingerprint of a mesh's CA. A job that has it, and no identity, logs in with its OIDC token.
    package static let authorityVariable = "WEFT_MESH_CA"
    private static let adopted = Mutex<ClientSettings.Identity?>(nil)
    private static let bytesMax = 32 << 10
    /// By the variable's text. The handles keep the memory files open that the paths name.
    private static let loaded = Mutex<[String: (identity: ClientSettings.Identity, files: [Handle])]>([:])

    /// PEM: the client's, then the CA's.
    package let certificate: String
    private let key: String
    package let join: [String]

    package init(certificate: String, key: String, join: [String]) {
        self.certificate = certificate
        self.key = key
        self.join = join
    }

    /// Only characters that CI systems can mask in logs.
    package func text() throws -> String { Self.prefix + (try JSONEncoder().encode(self).base64EncodedString()) }

    static func advice(_ client: CertifiedPeer) -> String {
        guard client.subject.job == nil else {
            return "a job that runs longer needs a higher `lifetime` in its login rule"
        }
        return "replace $\(ClientSettings.Identity.variable): run `weft mesh token create client --name \(client.name)"
            // A CA that was restored from a backup may not know the name.
            + (client.classes.count == 1 ? " --class \(client.classes[0])" : "")
            + "` on the first node, then `weft mesh join --print-identity`"
    }

    /// Makes this the identity of the process, unless a variable has one. Child processes do not get it.
    package func adopt() throws {
        let identity = try Self.load(try text())
        Self.adopted.withLock { $0 = identity }
    }

    static func needsLogin(_ environment: [String: String]) -> Bool {
        func has(_ name: String) -> Bool { environment[name]?.contains { !$0.isWhitespace } == true }
        return has(authorityVariable) && !has(ClientSettings.Identity.variable) && !has(fileVariable)
    }

    /// Nil without either variable and without a login. The key stays in memory: the paths are those of this process's descriptors.
    static func load(from environment: [String: String]) throws -> ClientSettings.Identity? {
        let text = (environment[ClientSettings.Identity.variable] ?? "").filter { !$0.isWhitespace }
        if !text.isEmpty { return try load(text) }
        guard let path = environment[fileVariable], !path.isEmpty else { return adopted.withLock { $0 } }
        do { return try load(SettingsFile.text(path).filter { !$0.isWhitespace }) } catch {
            let reason = "\(error)".replacing("$" + ClientSettings.Identity.variable, with: "its content")
            throw UsageError("$\(fileVariable) names \(path): \(reason)")
        }
    }

    private static func load(_ text: String) throws -> ClientSettings.Identity {
        try loaded.withLock { loaded in
            let entry = try loaded[text] ?? Self(text).open()
            loaded[text] = entry
            return entry.identity
        }
    }

    package init(_ text: String) throws {
        guard text.hasPrefix(Self.prefix) else { throw Self.invalid("it does not begin with `\(Self.prefix)`") }
        guard text.utf8.count <= Self.bytesMax else { throw Self.invalid("it is longer than \(Self.bytesMax) bytes") }
        guard let data = Data(base64Encoded: String(text.dropFirst(Self.prefix.count))),
            let value = try? JSONDecoder().decode(Self.self, from: data)
        else { throw Self.invalid("it is truncated or damaged") }
        self = value
    }

    private func open() throws -> (identity: ClientSettings.Identity, files: [Handle]) {
        let nodes = join.compactMap { Endpoint($0) }
        guard let file = try? CertificateFile(pem: certificate, what: ""), let authority = file.above.first,
            (try? AuthorityCertificate(pem: authority))?.hasSigned(file.leafDER) == true, file.leaf.role == .client,
            (try? NodeKey(pem: key))?.publicKey == file.leaf.publicKey, let buildClass = file.leaf.classes.first,
            !nodes.isEmpty, nodes.count == join.count
        else { throw Self.invalid("its certificate, key or addresses are damaged") }
        guard file.leaf.validity(at: Clock.seconds) != .expired else {
            throw UsageError(
                "the certificate of \(file.leaf.name) has expired, at \(Clock.text(file.leaf.notAfter)); "
                    + Self.advice(file.leaf))
        }
        let files = try [certificate, key, authority].map { try ChildIO.memoryFile(holding: Array($0.utf8)) }
        let paths = files.map { "/proc/self/fd/\($0.raw)" }
        let tls = TLSFiles(certificate: paths[0], key: paths[1], authority: paths[2])
        return (ClientSettings.Identity(files: tls, join: nodes, buildClass: buildClass), files)
    }

    /// Never shows the text: it holds a private key.
    private static func invalid(_ why: String) -> UsageError {
        UsageError(
            "$\(ClientSettings.Identity.variable) is not a mesh identity: \(why). Set it to the output of "
                + "`weft mesh join ADDRESS TOKEN --print-identity`")
    }
}
