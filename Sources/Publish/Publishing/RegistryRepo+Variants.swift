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
        if let anchor = selection.anchor, let title { return await warnOfDisplaced(by: id, anchor, title) }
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

    /// werf 3 took the next tag of the digest until now, also for the commits that it was built from.
    private func warnOfDisplaced(by id: StageID, _ anchor: AnchorIdentity, _ title: StageTitle) async {
        guard let next = await registry.lastListed()?.candidates(of: id.digest).first(where: { $0 > id }),
            let other = try? await inspect(next, in: 0), anchor.conflicts(with: other.labels)
        else { return }
        report(
            .warning(
                "werf 3's digest of \(title) misses a change, such as one in a heredoc, so werf now takes \(id) also for "
                    + "the commits of \(next). Deploy those by their build report (werf converge --use-build-report)"))
    }
}
