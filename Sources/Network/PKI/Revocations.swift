// What all known signed lists revoke together, and the next list that the CA signs.
import Digests

/// Usually one list. An earlier one is kept for as long as it has a change that the later ones lack.
package struct Revocations: Sendable {
    /// Of `text`, when a peer sends it.
    package static let bytesMax = 8 * CertificateFiles.bytesMax

    /// Oldest first.
    package private(set) var lists: [SignedDenyList] = []
    package private(set) var current = DenyList()
    /// Equal on hosts that have nothing to tell each other.
    package private(set) var digest = "none"
    private var log = RevocationLog()

    package init() {}

    package var newest: SignedDenyList? { lists.last }
    package var text: String { lists.map(\.text).joined() }

    /// Merges concatenated lists. False when they bring nothing new, or the authority has not signed all of them.
    @discardableResult
    package mutating func merge(_ text: String, by authority: AuthorityCertificate) -> Bool {
        let added = SignedDenyList.all(in: text, by: authority).filter { !lists.contains($0) }
        guard !added.isEmpty else { return false }
        var kept = (lists + added).sorted { ($0.number, $0.text) < ($1.number, $1.text) }.map {
            (list: $0, log: $0.log)
        }
        let merged = RevocationLog(merging: kept.map(\.log))
        guard let number = kept.last?.list.number, merged != log || number != newest?.number else { return false }
        for index in kept.indices.dropLast().reversed() {
            var rest = kept
            rest.remove(at: index)
            if RevocationLog(merging: rest.map(\.log)) == merged { kept = rest }
        }
        lists = kept.map(\.list)
        log = merged
        current = DenyList(entries: merged.revoked)
        let changes = merged.changes.map { "\($0.key) \($0.value.number)\n" }.sorted().joined()
        digest = BlobDigest(of: Array((changes + merged.metadata(number: number)).utf8)).hex
        return true
    }

    package enum Edit: Sendable {
        case revoke(String, reason: String)
        case lift(String)
    }

    /// The successor of these lists and of the CA's own file, whose comments and hand-written entries it keeps.
    /// Nil when `edit` lifts what is not revoked.
    package func next(
        after file: String, _ edit: Edit?, by authority: MeshAuthority, now: Int64
    ) throws(AuthorityError) -> SignedDenyList? {
        let own = try DenyList(file)
        let ownNumber = SignedDenyList.greatestNumber(in: file)
        let number = max(now, max(ownNumber, newest?.number ?? 0) + 1)
        var log = RevocationLog(merging: [log, RevocationLog(own, text: file, number: ownNumber)])
        var text = SignedDenyList.unsigned(file).split(separator: "\n", omittingEmptySubsequences: false)
            .filter { !RevocationLog.isMetadata($0) }.joined(separator: "\n")
        let listed = own.entries
        let revoked = log.revoked
        // An entry of an edited file may be newer than the file's number says.
        if SignedDenyList(file, by: authority.certificate) != nil {
            for key in listed.keys where revoked[key] == nil {
                text = DenyList.text(text, without: DenyList.subject(of: key)) ?? text
            }
        }
        text += revoked.filter { listed[$0.key] == nil }.map { "\($0.key) \($0.value)\n" }.sorted().joined()
        let before = try DenyList(text).entries
        switch edit {
        case .revoke(let subject, let reason): text += try DenyList.line(for: subject, reason: reason)
        case .lift(let subject):
            guard let rest = DenyList.text(text, without: subject) else { return nil }
            text = rest
        case nil: break
        }
        let after = try DenyList(text).entries
        for key in Set(before.keys).union(after.keys) { log.changes[key] = .init(number: number, reason: after[key]) }
        return try SignedDenyList(signing: text + log.metadata(number: number), by: authority, now: number)
    }
}
