// Certificates that are not believed any more, although they are valid: by serial number or by name.
import Digests
package import SystemPackage

/// A line each: `serial HEX REASON…` or `name NAME REASON…`; blanks and lines that begin with `#` are passed over.
/// A name is denied with every certificate that bears it, those to come too, until that is lifted; a serial number
/// with all certificates of its lineage: who stole a key may have renewed its certificate since.
package struct DenyList: Equatable, Sendable {
    package static let fileName = "denied"
    /// Lines that deny.
    package static let entriesMax = 10_000
    /// Bytes of a reason.
    package static let reasonBytesMax = 200
    /// Hexadecimal digits of a serial number: 20 bytes.
    private static let serialDigitsMax = 40

    package static let heading = """
        # Revoked certificates of this mesh, one entry per line:
        #   serial HEX REASON    one certificate and its renewals
        #   name NAME REASON     all certificates of a node or client, including future ones

        """

    /// By lineage.
    private var serials: [String: String] = [:]
    private var names: [String: String] = [:]

    package init() {}

    /// A line that says nothing clear is an error: to pass over it would let in whom it denies.
    package init(_ text: String, file: String = fileName) throws(AuthorityError) {
        var number = 0
        for line in text.utf8.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false) {
            number += 1
            let words = Substring(line).split(maxSplits: 2) { $0 == " " || $0 == "\t" || $0 == "\r" }
            guard let kind = words.first, !kind.hasPrefix("#") else { continue }
            guard serials.count + names.count < Self.entriesMax else {
                throw .badLine(file: file, line: number, why: "there are more than \(Self.entriesMax) entries")
            }
            let reason = words.count == 3 ? Self.reason(words[2]) : "no reason given"
            let subject = words.count > 1 ? String(words[1]) : ""
            if kind == "serial", Hexadecimal.bytes(subject) != nil, (1...Self.serialDigitsMax) ~= subject.utf8.count {
                serials[CertificateShape.lineage(of: subject)] = reason
            } else if kind == "name", MeshName.problem(subject) == nil {
                names[subject] = reason
            } else {
                throw .badLine(
                    file: file, line: number,
                    why: "expected `serial HEX REASON` or `name NAME REASON`")
            }
        }
    }

    /// No file: nobody is denied.
    package init(file path: FilePath) throws(AuthorityError) {
        try self.init(try CertificateFiles.readIfPresent(path) ?? "", file: path.string)
    }

    package var count: Int { serials.count + names.count }

    /// Reasons by `serial LINEAGE` or `name NAME`.
    var entries: [String: String] {
        let pairs = serials.map { ("serial \($0.key)", $0.value) } + names.map { ("name \($0.key)", $0.value) }
        return Dictionary(pairs) { first, _ in first }
    }

    init(entries: [String: String]) {
        for (key, reason) in entries {
            let subject = Self.subject(of: key)
            if key.hasPrefix("serial ") { serials[subject] = reason } else { names[subject] = reason }
        }
    }

    static func subject(of key: String) -> String { String(key.drop { $0 != " " }.dropFirst()) }

    /// Whom either denies.
    package func joined(with other: DenyList) -> DenyList {
        var both = self
        both.serials.merge(other.serials) { own, _ in own }
        both.names.merge(other.names) { own, _ in own }
        return both
    }

    /// `text` without the lines that deny `subject`; nil when there is none.
    package static func text(_ text: String, without subject: String) -> String? {
        let lines = text.split(separator: "\n", omittingEmptySubsequences: false)
        let rest = lines.filter { line in
            let words = line.split(maxSplits: 2) { $0 == " " || $0 == "\t" || $0 == "\r" }
            guard words.count > 1, !words[0].hasPrefix("#") else { return true }
            return words[0] == "serial"
                ? CertificateShape.lineage(of: words[1]) != CertificateShape.lineage(of: subject) : words[1] != subject
        }
        return rest.count < lines.count ? rest.joined(separator: "\n") : nil
    }

    /// The reason; nil when the peer is not denied.
    package func isDenied(_ peer: CertifiedPeer) -> String? {
        serials[CertificateShape.lineage(of: peer.serial)] ?? names[peer.name]
    }

    /// - Parameter actor: a `CertifiedPeer.actor`.
    package func isDenied(actor: String) -> Bool {
        guard count > 0, let colon = actor.firstIndex(of: ":") else { return false }
        return names[String(actor[..<colon])] != nil || serials[String(actor[colon...].dropFirst())] != nil
    }

    /// The revoked lineages whose certificates were issued with this tag, sorted.
    package func serials(tagged tag: [UInt8]) -> [String] {
        let digits = Hexadecimal.text(tag)
        return serials.keys.filter { $0.dropFirst(2).hasPrefix(digits) }.sorted()
    }

    package var deniedNames: [String] { names.keys.sorted() }

    package func isDenied(name: String) -> Bool { names[name] != nil }

    /// The line that denies `subject`, a serial number's 40 digits or a name.
    package static func line(for subject: String, reason: String) throws(AuthorityError) -> String {
        let clean = Self.reason(reason[...])
        if Hexadecimal.isText(subject, count: serialDigitsMax) { return "serial \(subject) \(clean)\n" }
        try MeshName.check(subject)
        return "name \(subject) \(clean)\n"
    }

    /// One line of visible characters.
    private static func reason(_ text: Substring) -> String {
        let visible = text.unicodeScalars.map { $0.properties.generalCategory == .control ? " " : $0 }
        let words = String(String.UnicodeScalarView(visible)).split(separator: " ").joined(separator: " ")
        return words.isEmpty ? "no reason given" : String(decoding: words.utf8.prefix(reasonBytesMax), as: UTF8.self)
    }
}
