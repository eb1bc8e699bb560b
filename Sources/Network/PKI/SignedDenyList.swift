// The deny list as the mesh's authority has signed it: anybody may hand it on, and nobody can change it.
import Digests

/// A deny list whose last line is `# signed NUMBER SIGNATURE`: the authority's Ed25519 signature of the number and of all that
/// stands before the line. Readers who know nothing of signatures pass over it.
package struct SignedDenyList: Equatable, Sendable {
    package let list: DenyList
    /// Orders the changes of `RevocationLog`.
    package let number: Int64
    /// The whole, as it lies in a file.
    package let text: String

    private static let start = "# signed "
    /// Before what is signed: the authority's key signs certificates, too, which never begin so.
    private static let purpose = "weft deny list\n"

    /// Nil for a list that is not signed, or was changed since.
    package init?(_ text: String, by authority: AuthorityCertificate) {
        guard text.utf8.count <= CertificateFiles.bytesMax, let (body, number, signature) = Self.parts(of: text),
            authority.hasSigned(Self.message(body, number), as: signature), let list = try? DenyList(body)
        else { return nil }
        self.list = list
        self.number = number
        self.text = text
    }

    /// The lists that `text` concatenates; none unless all are signed.
    static func all(in text: String, by authority: AuthorityCertificate) -> [Self] {
        var lists = [Self]()
        var rest = text[...]
        for line in text.split(separator: "\n") where line.hasPrefix(start) && line.endIndex < text.endIndex {
            guard let list = Self(String(rest[...line.endIndex]), by: authority) else { return [] }
            if !lists.contains(list) { lists.append(list) }
            rest = text[text.index(after: line.endIndex)...]
        }
        return rest.isEmpty ? lists : []
    }

    var log: RevocationLog { RevocationLog(list, text: text, number: number) }

    /// Signs what `text` denies.
    /// - Parameter number: at least the Unix time, so that a list of a restored CA follows those that it has lost.
    package init(signing text: String, by authority: MeshAuthority, now number: Int64) throws(AuthorityError) {
        let body = Self.unsigned(text)
        let signature = Hexadecimal.text(try authority.sign(Self.message(body, number)))
        list = try DenyList(body)
        self.number = number
        self.text = body + "\(Self.start)\(number) \(signature)\n"
        guard self.text.utf8.count <= CertificateFiles.bytesMax else {
            throw .tooLarge(path: DenyList.fileName, bytesMax: CertificateFiles.bytesMax)
        }
    }

    /// The lines of a list but those that sign it, each with its end.
    package static func unsigned(_ text: String) -> String {
        text.split(separator: "\n", omittingEmptySubsequences: false).filter { !$0.hasPrefix(start) }
            .joined(separator: "\n").ending
    }

    /// Whoever edits a list by hand may leave its signature anywhere.
    static func greatestNumber(in text: String) -> Int64 {
        text.split(separator: "\n").filter { $0.hasPrefix(start) }
            .compactMap { $0.dropFirst(start.count).split(separator: " ").first.flatMap { Int64($0) } }.max() ?? 0
    }

    private static func parts(of text: String) -> (body: String, number: Int64, signature: [UInt8])? {
        guard text.hasSuffix("\n"), let line = text.split(separator: "\n").last, line.hasPrefix(start) else {
            return nil
        }
        let words = line.dropFirst(start.count).split(separator: " ", omittingEmptySubsequences: false)
        guard words.count == 2, let number = Int64(words[0]), number > 0,
            let signature = Hexadecimal.bytes(words[1]), signature.count == NodeKey.signatureBytes
        else { return nil }
        return (String(text[..<line.startIndex]), number, signature)
    }

    private static func message(_ body: String, _ number: Int64) -> [UInt8] {
        Array("\(purpose)\(number)\n\(body)".utf8)
    }
}

extension String {
    /// With one end of line after the last one that is not empty; nothing stays nothing.
    fileprivate var ending: String {
        var text = Substring(self)
        while text.hasSuffix("\n") { text.removeLast() }
        return text.isEmpty ? "" : text + "\n"
    }
}
