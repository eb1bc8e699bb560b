// One cleanup or purge: inventory, policy, guard, deletions.
import Digests
import Images
package import Publishing
import Registry
package import SystemPackage

package struct CleanupRun: Sendable {
    package let reader: InventoryReader
    package var deleter: any ManifestDeleter
    package let meta: MetaRepo
    private let home: FilePath
    package var isDryRun = false
    /// Deleting every image is the intent, and no sign of a mistake.
    package var isPurge = false
    package var onDeleted: @Sendable (Deletion) -> Void = { _ in }
    package var onWarning: @Sendable (String) -> Void = { _ in }

    package struct Outcome: Sendable {
        package let plan: CleanupPlan
        /// In a dry run, what would go.
        package let deleted: [Deletion]
        /// Of deletions. The next run tries them again.
        package let failures: [any Error]

        package var hasRejections: Bool { failures.contains { $0 is DeletionRejected } }
    }

    /// - Parameters:
    ///   - markers: of the primary repo.
    ///   - home: werf's home directory.
    package init(_ reader: InventoryReader, markers: MarkerImages, home: FilePath) {
        self.reader = reader
        self.home = home
        meta = MetaRepo(reader.repos.service, of: markers)
        deleter = DistributionDeleter(reader.client)
    }

    /// Throws only before the first deletion.
    ///
    /// - Parameter makePolicy: called after the listing, so that a history which it fetches has the commits of all builds
    ///   that the listing shows.
    package func run(_ makePolicy: () async throws -> CleanupPolicy) async throws -> Outcome {
        let names = try await meta.primary.listing().names
        try await meta.verify(among: names)
        // A run's tag would create a repo that does not exist.
        if isDryRun || names.isEmpty {
            let first = try await firstPlan(makePolicy)
            let plan = try await addingReferrers(to: first.plan, first.policy, tags: names)
            let deleted = Array(plan.batches.joined())
            if isDryRun || deleted.isEmpty { return Outcome(plan: plan, deleted: deleted, failures: []) }
        }
        // The run's own tags must be deleted, too.
        if !names.isEmpty { try await deleter.prepare(reader.repos.primary) }
        let id = CleanupID(start: meta.primary.now(), nonce: String(UInt64.random(in: 1 << 63 ... .max), radix: 16))
        let marks = CleanupMarks(id, in: meta.primary, now: meta.primary.now)
        let deletionGuard = DeletionGuard(marks)
        let lockFile = CleanupLockFile(id, home: home)
        // No build reads a run tag there: it shows whether the listing is cut short (InventoryReader.requireGone).
        let metaMarks = meta.isSeparate ? CleanupMarks(id, in: meta.markers, now: meta.primary.now) : nil
        let plan: CleanupPlan
        do {
            try await marks.begin()
            let first = try await firstPlan(makePolicy)
            for repository in Set(first.plan.batches.joined().map(\.repository)).subtracting([reader.repos.primary]) {
                try await deleter.prepare(repository)
            }
            if !isPurge, !first.plan.batches.isEmpty, !first.plan.inventory[meta.repository].tags.isEmpty {
                try await metaMarks?.begin()
            }
            let narrowed = try await deletionGuard.narrow(first.plan) { earlier, pinned in
                var policy = first.policy
                policy.pinned = pinned
                let plan = policy.plan(try await inventory(reusing: earlier.inventory), within: earlier)
                try policy.checkDangling(plan)
                return plan
            }
            plan = try await addingReferrers(to: narrowed, first.policy, tags: names)
        } catch {
            await end(metaMarks, in: meta.repository, lockFile)
            await end(marks, in: reader.repos.primary, lockFile).forEach(lockFile.remove)
            throw error
        }
        await end(metaMarks, in: meta.repository, lockFile)
        let (deleted, failures) = await PlanExecutor(deletionGuard.limiting(deleter), concurrency: reader.concurrency)
            .run(plan, onDeleted: onDeleted)
        // The marks tell the next run whose referrers are left.
        let isUnfinished = !failures.allSatisfy(PlanExecutor.isRejection) && plan.leavesReferrers(after: deleted)
        if !isUnfinished, !failures.contains(where: DeletionGuard.isInDoubt) {
            await end(marks, in: reader.repos.primary, lockFile).forEach(lockFile.remove)
        }
        return Outcome(plan: plan, deleted: deleted, failures: failures)
    }

    private func firstPlan(_ makePolicy: () async throws -> CleanupPolicy) async throws
        -> (policy: CleanupPolicy, plan: CleanupPlan)
    {
        var inventory = try await inventory(reusing: nil)
        var policy = try await makePolicy()
        policy.project = meta.primary.project
        if !isPurge { try policy.check(inventory, project: meta.primary.project, markerTag: meta.markerTag) }
        try await reader.resolve(policy.inUse, in: &inventory)
        let plan = policy.plan(inventory)
        try policy.checkDangling(plan)
        policy.warnings(inventory).forEach(onWarning)
        return (policy, plan)
    }

    /// A referrer that stays harms no image, so a failure to read them does not stop the run.
    ///
    /// - Parameter tags: of the primary repo before this run.
    private func addingReferrers(to plan: CleanupPlan, _ policy: CleanupPolicy, tags: [String]) async throws
        -> CleanupPlan
    {
        guard !policy.keepsAllImages else { return plan }
        var marked: Set<BlobDigest> = []
        for tag in tags.compactMap(CleanupTag.init) {
            guard let names = try? await meta.primary.stages(at: tag) else { continue }
            marked.formUnion(names.compactMap { BlobDigest($0) })
        }
        let referrers = ReferrerReader(client: reader.client, concurrency: reader.concurrency)
        var extended = plan
        for repository in reader.repos.all {
            do {
                let graph = try await referrers.graph(of: repository, plan, marked: marked)
                extended.add(referrers: graph.deletions(in: plan.inventory[repository], policy))
            } catch let error as RegistryError {
                onWarning("the signatures and other referrers in \(repository) stay: \(error)")
            }
        }
        return extended
    }

    /// The first build with --meta-repo may write its marker at any time.
    private func inventory(reusing earlier: Inventory?) async throws -> Inventory {
        var inventory = try await reader.read(reusing: earlier)
        try await reader.readOwners(in: &inventory, project: meta.primary.project)
        try await meta.verify(among: inventory.primary.tags.keys.sorted())
        return inventory
    }

    /// Returns the runs that have no tag left. A failure here harms no image, and a later run deletes the tags.
    @discardableResult
    private func end(_ marks: CleanupMarks?, in repository: RepositoryName, _ lockFile: CleanupLockFile) async
        -> [CleanupID]
    {
        guard let marks else { return [] }
        do {
            return try await marks.end(isDead: lockFile.isDead) { tag in
                guard let digest = try await reader.client.digest(at: tag, of: repository) else { return }
                try await deleter.delete(Deletion(id: .init(repository: repository, digest: digest), tags: [tag]))
            }
        } catch {
            onWarning("\(CleanupTag.prefix) tags are left in \(repository) for the next cleanup: \(error)")
            return []
        }
    }
}
