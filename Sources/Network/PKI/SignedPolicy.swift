// A mesh's policy as its authority has signed it: anybody may hand it on, and nobody can change it.
import Digests

/// Its text is the line `# weft policy NUMBER SIGNATURE`, the line `# SOURCE`, and the policy's YAML. The Ed25519 signature
/// covers the number and all that follows the first line.
package struct SignedPolicy: Equatable, Sendable {
    /// Orders the policies of a mesh. Of two that were signed with one number, all nodes take the same.
    package struct Version: Comparable, Sendable, CustomStringConvertible {
        /// At least the Unix time of signing, so that a policy from a restored CA follows those that it has lost.
        package let number: Int64
        let signature: String

        package init?(_ text: some StringProtocol) {
            let words = text.split(separator: " ", omittingEmptySubsequences: false)
            guard words.count == 2, let number = Int64(words[0]), (1..<1 << 40).contains(number) else { return nil }
            self.number = number
            signature = String(words[1])
        }

        package var description: String { "\(number) \(signature)" }

        package static func < (left: Self, right: Self) -> Bool {
            (left.number, left.signature) < (right.number, right.signature)
        }
    }

    /// In a node's store, and in the CA's directory.
    package static let fileName = "mesh-policy"
    private static let start = "# weft policy "
    /// Before what is signed, so that the signature is not that of a certificate or a revocation list.
    private static let purpose = "weft policy\n"

    package let version: Version
    /// The file that was applied. Relative paths in the policy begin in its directory.
    package let source: String
    /// Nil returns the nodes to their own configs.
    package let yaml: String?
    /// The whole, as it lies in a file.
    package let text: String

    /// Nil for a text that the authority has not signed.
    package init?(_ text: String, by authority: AuthorityCertificate) {
        let parts = text.utf8.split(separator: UInt8(ascii: "\n"), maxSplits: 2, omittingEmptySubsequences: false)
            .map { String(decoding: $0, as: UTF8.self) }
        guard parts.count == 3, parts[0].hasPrefix(Self.start), parts[1].utf8.starts(with: "# ".utf8),
            let version = Version(parts[0].dropFirst(Self.start.count)),
            let signature = Hexadecimal.bytes(version.signature), signature.count == NodeKey.signatureBytes,
            parts[0] == "\(Self.start)\(version.number) \(Hexadecimal.text(signature))",
            authority.hasSigned(Self.message(version.number, parts[1] + "\n" + parts[2]), as: signature)
        else { return nil }
        self.version = version
        self.text = text
        source = String(decoding: parts[1].utf8.dropFirst(2), as: UTF8.self)
        yaml = parts[2].isEmpty ? nil : parts[2]
    }

    /// Nil for a source with a line break.
    package init?(signing yaml: String?, from source: String, number: Int64, by authority: MeshAuthority)
        throws(AuthorityError)
    {
        guard !source.utf8.contains(UInt8(ascii: "\n")) else { return nil }
        let body = "# \(source)\n\(yaml ?? "")"
        let signature = Hexadecimal.text(try authority.sign(Self.message(number, body)))
        self.init("\(Self.start)\(number) \(signature)\n\(body)", by: authority.certificate)
    }

    private static func message(_ number: Int64, _ body: String) -> [UInt8] {
        Array("\(purpose)\(number)\n\(body)".utf8)
    }
}
