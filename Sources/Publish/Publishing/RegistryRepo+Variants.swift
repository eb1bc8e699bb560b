// Warns that werf would deploy another variant of a stage (Deploying.md#where-digests-differ).
import Digests
import Reports
import Solver
import Stages
import Synchronization

extension RegistryRepo {
    /// werf reads no input records and takes the oldest tag of a digest whose commits are ancestors. Of the last listing: a
    /// publication lists the repo whenever the ledger or an earlier listing knows another stage of its digest.
    func warnOfVariants(
        of id: StageID, _ selection: Selection, _ isAncestor: @escaping AncestryCheck, title: StageTitle?
    ) async {
        guard selection.isReusedByWerf else { return }
        let listed =
            await registry.lastListed()?.candidates(of: id.digest, notBefore: selection.parent?.timestamp ?? 0) ?? []
        // A copied stage keeps its timestamp, and may become the first itself. One that is broken is no variant.
        var search = StageSearch(
            Selection(commits: selection.commits), among: listed.filter { title == nil ? $0 != id : $0 < id },
            isAncestor: isAncestor, isCurrent: { _ in false })
        guard let other = try? await search.next(reading: { [self] in try await inspect($0, in: 0) })?.id,
            imagesWithVariants.withLock({ $0.insert(title?.image).inserted })
        else { return }
        let stage = title.map { "the stage \($0)" } ?? "a stage copied from a secondary repo"
        report(
            .warning(
                "\(stage) is a second variant of its digest in \(place.name): \(id) beside \(other). werf takes the "
                    + "first variant whatever it was built from, so deploy by the build report (weft build "
                    + "--save-build-report, werf converge --use-build-report)"))
    }
}
