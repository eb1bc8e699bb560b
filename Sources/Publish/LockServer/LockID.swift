// What callers name, checked before anything is kept under it: client ids, locks, acquirers.
import Digests

/// A lock of one fleet: all that publish to one repo have the same client id (Publishing.md#client-id).
package struct LockID: Hashable, Sendable {
    /// Any word: a repo's tag may bear an id that another server gave out, and whoever asks here for a new one gets it. So
    /// what one host may take is bounded (MeshLeases), and not by whose name.
    package let client: String
    /// `PROJECT.DIGEST`, of a stage.
    package let name: String

    private static let nameBytesMax = 256

    package init(client: String, name: String) throws(LockFault) {
        guard LockWord.isWord(client) else { throw .malformed("invalid client id: \(LockWord.rule)") }
        let parts = name.utf8.lastIndex(of: UInt8(ascii: ".")).map {
            (name[..<$0], name[name.utf8.index(after: $0)...])
        }
        guard name.utf8.count <= Self.nameBytesMax, let (project, digest) = parts,
            !project.isEmpty, project.utf8.allSatisfy(LockWord.isPlain), StageDigest(String(digest)) != nil
        else {
            throw .malformed(
                "the name of a lock is PROJECT.DIGEST, of a stage, with at most \(Self.nameBytesMax) bytes")
        }
        (self.client, self.name) = (client, name)
    }

    /// Of words that were checked before.
    init(known client: String, _ name: String) { (self.client, self.name) = (client, name) }
}

/// How a lock is wanted.
package struct LockWish: Hashable, Sendable {
    package let isShared: Bool
    /// Whoever gives a name keeps his place while he asks; empty: he waits without one, as werf does.
    package let acquirer: String
    /// Of the host that asks; empty: it is not known.
    package var address = ""

    package init(isShared: Bool = false, acquirer: String = "") throws(LockFault) {
        guard acquirer.isEmpty || LockWord.isWord(acquirer) else {
            throw .malformed("invalid acquirer id: \(LockWord.rule)")
        }
        (self.isShared, self.acquirer) = (isShared, acquirer)
    }
}

/// Ids become parts of keys and lines.
enum LockWord {
    private static let bytesMax = 64

    static let rule = "it has 1 to \(bytesMax) letters, digits, dots, dashes and underscores"

    static func isWord(_ text: String) -> Bool {
        (1...bytesMax).contains(text.utf8.count) && text.utf8.allSatisfy(isPlain)
    }

    static func isPlain(_ byte: UInt8) -> Bool {
        switch byte {
        case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "A")...UInt8(ascii: "Z"),
            UInt8(ascii: "0")...UInt8(ascii: "9"), UInt8(ascii: "."), UInt8(ascii: "-"), UInt8(ascii: "_"):
            true
        default: false
        }
    }
}
