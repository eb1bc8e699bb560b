// Encodes a step's record as text, for stores and remote caches.
import Digests

/// Remote caches hash `text`, so it must not change:
///
///     [refreshed MILLISECONDS] [wrote ID] (layer DIFFID BYTES | empty) BASE SOURCE…
///     [signed SECONDS CERTIFICATE SIGNATURE CLASS]
///
/// BASE is `any`, `none` or a chain's digest, and SOURCE is one of the last two. All later fields are in `details`, a line
/// of names and values whose reader skips the names that it does not know.
extension StepRecord {
    private static let newline = UInt8(ascii: "\n")
    private static let detailsWord = "details"

    package var text: [UInt8] {
        let below: String =
            switch base {
            case .anything: "any"
            case .chain(let chain): Self.word(chain)
            }
        let result = layer.map { "layer \($0.diffID) \($0.byteCount)" } ?? "empty"
        let refreshed = refreshedAt == 0 ? [] : ["refreshed \(refreshedAt)"]
        let wrote = cacheWrite.map { ["wrote \($0)"] } ?? []
        let line = (refreshed + wrote + [result, below] + sources.map(Self.word)).joined(separator: " ")
        return Array(line.utf8) + (statement.map { [Self.newline] + $0.text } ?? [])
    }

    package init?(text: some Collection<UInt8>) {
        let lines = text.split(separator: Self.newline, maxSplits: 1, omittingEmptySubsequences: false)
        self.init(words: String(decoding: lines[0], as: UTF8.self).split(separator: " ")[...])
        guard lines.count > 1 else { return }
        guard let signature = StepSignature(text: Array(lines[1])) else { return nil }
        statement = signature
    }

    package var details: String {
        let created = createdAt.map { ["created \($0)"] } ?? []
        let named = keys.isEmpty ? [] : ["keys " + keys.map(\.hex).joined(separator: ",")]
        let audience = taint.audience == .scope ? [] : ["audience \(taint.audience.rawValue)"]
        let actors = taint.actors.isEmpty ? [] : ["actors " + taint.actors.joined(separator: ",")]
        let sharing = hasForeignActor && !mayComeFromReview ? ["sharing protected"] : []
        return ([Self.detailsWord] + created + named + audience + actors + sharing).joined(separator: " ")
    }

    /// A value that can't be read counts as absent.
    package mutating func read(details line: Substring) {
        var words = line.split(separator: " ").dropFirst()
        var isSharedByProtectedRefs = false
        while let name = words.popFirst(), let value = words.popFirst() {
            if name == "created" { createdAt = Self.creationTime(Int64(value)) }
            if name == "audience" { taint.audience = UInt8(value).flatMap(StepAudience.init) ?? .scope }
            if name == "actors" { taint.add(value.split(separator: ",").map(String.init)) }
            if name == "keys" { keys = value.split(separator: ",").prefix(Self.keysMax).compactMap { StageDigest($0) } }
            if name == "sharing" { isSharedByProtectedRefs = value == "protected" }
        }
        mayComeFromReview = hasForeignActor && !isSharedByProtectedRefs
    }

    /// Whether a scope's record names anybody but its own job. A shared step adds its signer to the actors of all that is
    /// built on it, and a job adds itself only to a step that it could influence.
    private var hasForeignActor: Bool {
        guard let statement, CachePartition(name: statement.partition).isScoped else { return false }
        let names = Set(taint.actors.map { $0.prefix { $0 != ":" } })
        return names.count > (taint.audience < .buildClass || !sources.isEmpty ? 1 : 0)
    }

    /// The contents of the store's file: `details` in a line before `text`.
    package var stored: [UInt8] { Array(details.utf8) + [Self.newline] + text }

    package init?(stored bytes: [UInt8]) {
        guard bytes.starts(with: Self.detailsWord.utf8), let end = bytes.firstIndex(of: Self.newline) else {
            return nil
        }
        self.init(text: bytes[(end + 1)...])
        read(details: String(decoding: bytes[..<end], as: UTF8.self)[...])
    }

    private init?(words all: ArraySlice<Substring>) {
        var words = all
        var refreshedAt: Int64 = 0
        if words.first == "refreshed" {
            guard let time = words.dropFirst().first.flatMap({ Int64($0) }) else { return nil }
            refreshedAt = time
            words.removeFirst(2)
        }
        var cacheWrite: BlobDigest?
        if words.first == "wrote" {
            guard let id = words.dropFirst().first.flatMap({ BlobDigest($0) }) else { return nil }
            cacheWrite = id
            words.removeFirst(2)
        }
        var layer: LayerID?
        switch words.popFirst() {
        case "empty": break
        case "layer":
            guard let diffID = words.popFirst().flatMap({ BlobDigest($0) }),
                let size = words.popFirst().flatMap({ Int64($0) })
            else { return nil }
            layer = LayerID(diffID: diffID, byteCount: size)
        default: return nil
        }
        guard let base = words.popFirst().flatMap(Self.base) else { return nil }
        var sources: [BlobDigest?] = []
        for word in words {
            guard case .chain(let chain) = Self.base(word) else { return nil }
            sources.append(chain)
        }
        self.init(layer: layer, on: base, reading: sources, refreshedAt: refreshedAt)
        self.cacheWrite = cacheWrite
    }

    private static func base(_ word: Substring) -> StepBase? {
        switch word {
        case "any": .anything
        case "none": .chain(nil)
        default: BlobDigest(word).map { .chain($0) }
        }
    }

    private static func word(_ chain: BlobDigest?) -> String { chain?.description ?? "none" }
}

extension StepSignature {
    fileprivate init?(text: [UInt8]) {
        guard let line = String(validating: text, as: UTF8.self) else { return nil }
        let words = line.split(separator: " ", maxSplits: 4, omittingEmptySubsequences: false)
        guard words.count == 5, words[0] == "signed", let madeAt = Int64(words[1]),
            let certificate = Hexadecimal.bytes(words[2]), let signature = Hexadecimal.bytes(words[3])
        else { return nil }
        self.init(certificate: certificate, partition: String(words[4]), madeAt: madeAt, signature: signature)
    }

    fileprivate var text: [UInt8] {
        let words = ["signed", "\(madeAt)", Hexadecimal.text(certificate), Hexadecimal.text(signature), partition]
        return Array(words.joined(separator: " ").utf8)
    }
}
