// Defines the client ID, which names a repo's namespace at a lock server (Publishing.md#client-id).

/// A client ID is stored as a tag of the repo. All builders use the oldest one, so they take their locks in the same
/// namespace.
package struct ClientID: Hashable, Sendable {
    package let name: String
    /// It orders the IDs. By werf's formula it is not a real time: see `init`.
    package let timestamp: Int64

    package static let prefix = "client-id-"
    /// Longer ones can't be tags.
    private static let nameBytesMax = 100

    /// - Parameter now: unix milliseconds. werf adds the milliseconds to the whole seconds, where it should add the rest of
    ///   the second only. Everybody goes by the smallest, so ours must be as great.
    init(_ name: String, now: Int64) {
        self.name = name
        timestamp = now / 1_000 * 1_000 + now
    }

    init?(tag: String) {
        guard tag.hasPrefix(Self.prefix), let dash = tag.lastIndex(of: "-"),
            let timestamp = Int64(tag[tag.index(after: dash)...]), timestamp >= 0
        else { return nil }
        let name = String(tag[..<dash].dropFirst(Self.prefix.count))
        guard Self.isName(name) else { return nil }
        self.name = name
        self.timestamp = timestamp
    }

    package var tag: String { Self.prefix + name + "-" + String(timestamp) }

    /// Returns the ID that all builders use. The name breaks a tie, as in a listing.
    package static func oldest(in tags: [String]) -> ClientID? {
        tags.compactMap { ClientID(tag: $0) }.min { ($0.timestamp, $0.name) < ($1.timestamp, $1.name) }
    }

    /// Whether the name can be part of a tag and of a URL's path.
    static func isName(_ name: String) -> Bool {
        !name.isEmpty && name.utf8.count <= nameBytesMax
            && name.utf8.allSatisfy { byte in
                switch byte {
                case 0x30...0x39, 0x41...0x5A, 0x61...0x7A, 0x2D, 0x5F: true
                default: false
                }
            }
    }
}
