// The token with which the owner of a node's store pulls from its registry.
import Digests
import PKI
import RegistryServer
import Settings
import SystemPackage

/// The token lies in the store, in a file that only the node's user can read. That user can read all of the store anyway.
/// It outlives restarts, so a login lasts until the file is deleted.
struct HostToken {
    /// No name in a file of users has an underscore.
    static let user = "_host"
    private static let fileName = "registry-token"

    let record: TokenRecord?
    private let path: FilePath

    init(in store: FilePath) throws {
        path = store.appending(Self.fileName)
        var fresh = RegistryTokens()
        var token = try fresh.make(for: "host")
        if let saved = try? CertificateFiles.readIfPresent(path)?.filter({ !$0.isWhitespace }),
            saved.count == token.count
        {
            token = saved
        } else {
            try CertificateFiles.write(token + "\n", to: path, isSecret: true, replaces: true)
        }
        record = TokenRecord(user: Self.user, hash: BlobDigest(of: Array(token.utf8)).hex)
    }

    func loginCommand(for registry: Endpoint) -> String {
        "sudo cat '\(path)' | weft cr login -u \(Self.user) --password-stdin \(registry)"
    }
}
