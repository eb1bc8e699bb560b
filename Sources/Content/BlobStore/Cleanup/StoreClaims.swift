// Lets other modules tell a cleaner what they keep in the store.

/// A claim stands for an image, or for cached facts about one. It has no size of its own, and names the items that it
/// needs.
package struct StoreClaim: Sendable {
    package enum Standing: Sendable {
        /// The item can be recovered, so it is deleted with the first item that it needs.
        case memory
        /// Stays unless images are asked for.
        case image
        /// Stays.
        case root
    }

    package let item: StoredItem
    package let standing: Standing

    /// - Parameters:
    ///   - name: unique among all claims.
    ///   - lastUse: Unix seconds.
    ///   - needs: the first is the item whose uses are those of the claim, such as its manifest.
    package init(_ name: String, _ standing: Standing, lastUse: Int64, needs: [ItemName]) {
        let name = ItemName(standing == .memory ? .memory : .image, name)
        item = StoredItem(name, byteCount: 0, lastUse: lastUse, needs: needs)
        self.standing = standing
    }
}

/// A module that keeps images in the store lists them through this protocol. If it cannot list them, the cleaning fails
/// rather than delete what they might need.
package protocol StoreClaims: Sendable {
    /// Returns all claims. An error ends the cleaning, because unknown claims cannot be protected.
    func claims() throws -> [StoreClaim]
    /// Whether one of them came into use after it was claimed.
    func isUsedSince(_ item: StoredItem) -> Bool
    /// Removes a claim, after which the items that it needed may be deleted. It is not an error if it is absent.
    func remove(_ item: ItemName) throws
}

extension StoreClaims {
    package func isUsedSince(_ item: StoredItem) -> Bool { false }
}
