// Says which manifests of a cache may be deleted, and in which order, without undoing a refresh.
package import Digests

/// The guards keep pruning from bringing back an outdated result. A refresh leaves the old result in the cache, where
/// only the new record keeps readers from it. So the old result must be deleted no later than that record.
package struct RefreshGuards: Sendable {
    /// A guard has the digests of the manifests that hold one key's latest refresh, and of those that it outdates.
    struct Guard: Hashable, Sendable {
        /// The manifests with the latest refresh.
        let latest: Set<BlobDigest>
        /// The manifests with a result from before it.
        let outdated: Set<BlobDigest>

        fileprivate func isBroken(keeping kept: Set<BlobDigest>) -> Bool {
            latest.isDisjoint(with: kept) && !outdated.isDisjoint(with: kept)
        }
    }

    private let guards: Set<Guard>

    init(_ guards: [Guard] = []) { self.guards = Set(guards.filter { !$0.outdated.isEmpty }) }

    /// The part of `wanted` that can stay if all other manifests are deleted.
    func safeToKeep(_ wanted: Set<BlobDigest>) -> Set<BlobDigest> { mended(wanted) { $0.subtract($1.outdated) } }

    /// Returns the manifests of `open` to delete next, in any order. It is empty once all that are left guard a result
    /// in `kept`.
    package func nextDeletions(among open: [BlobDigest], keeping kept: Set<BlobDigest>) -> [BlobDigest] {
        let kept = mended(kept) { $0.formUnion($1.latest) }
        let rest = open.filter { !kept.contains($0) }
        let waiting = Set(
            guards.filter { [rest = Set(rest)] in
                $0.latest.isDisjoint(with: kept) && !$0.outdated.isDisjoint(with: rest)
            }
            .flatMap(\.latest))
        // Manifests that outdate each other under different keys go together.
        return rest.allSatisfy(waiting.contains) ? rest : rest.filter { !waiting.contains($0) }
    }

    private func mended(_ kept: Set<BlobDigest>, by mend: (inout Set<BlobDigest>, Guard) -> Void) -> Set<BlobDigest> {
        var kept = kept
        while case let broken = guards.filter({ [kept] in $0.isBroken(keeping: kept) }), !broken.isEmpty {
            for each in broken { mend(&kept, each) }
        }
        return kept
    }
}
