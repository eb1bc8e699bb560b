// Validates the untrusted client IDs, lock names and acquirers before anything is stored under them.
import Digests

/// The ID names one lock. All builds that publish to one repo have the same client ID (Publishing.md#client-id).
package struct LockID: Hashable, Sendable {
    /// Any valid word is accepted: a repo's tag may hold an ID from another server, and anybody can get a new one here.
    /// So `MeshLeases` also bounds locks by the caller's address.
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
        self.client = client
        self.name = name
    }

    /// Skips the validation, for values that have passed it before.
    init(known client: String, _ name: String) {
        self.client = client
        self.name = name
    }
}

/// These are the options of a request to acquire a lock.
package struct LockWish: Hashable, Sendable {
    package let isShared: Bool
    /// A named acquirer keeps its place in the queue while it goes on asking. werf sends no name, and has no place.
    package let acquirer: String
    /// The caller's address, or empty if it is not known.
    package var address = ""

    package init(isShared: Bool = false, acquirer: String = "") throws(LockFault) {
        guard acquirer.isEmpty || LockWord.isWord(acquirer) else {
            throw .malformed("invalid acquirer id: \(LockWord.rule)")
        }
        self.isShared = isShared
        self.acquirer = acquirer
    }
}

/// IDs become parts of etcd keys and journal lines, so they are short and contain no separator.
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
