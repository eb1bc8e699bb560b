// Stages that secondary repos offer: each counts as there where neither the build's own repo nor one before has another.
package import Digests

/// werf chooses in its own repo first, then in each secondary one (Publishing.md#choosing-a-stage), always the oldest
/// stage that is not older than its parent. So of each repo only those stages are offered that are younger than all
/// that are there already: one of these is chosen exactly where nothing else can be.
package struct OfferedStages: Sendable {
    private var places: [StageID: Int] = [:]
    /// What the build's own repo had when these were offered.
    package let own: TagListing

    package init() { own = TagListing() }

    /// `others`: the secondary repos in their order.
    package init(beside own: TagListing, _ others: [TagListing]) {
        self.own = own
        var youngest: [StageDigest: Int64] = [:]
        for (place, other) in others.enumerated() {
            for digest in other.digests {
                let taken = youngest[digest] ?? own.candidates(of: digest).last?.timestamp ?? -1
                let ids = other.candidates(of: digest, notBefore: taken + 1).filter { !own.isRejected($0) }
                for id in ids { places[id] = place }
                if let last = ids.last { youngest[digest] = last.timestamp }
            }
        }
    }

    /// As a listing has them.
    package var tags: [String] { places.keys.map(\.description) }

    /// The number of the repo that offers the stage; nil where none does.
    package func place(of id: StageID) -> Int? { places[id] }
}
