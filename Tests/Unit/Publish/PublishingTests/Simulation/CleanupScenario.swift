// Builds reuse old stages on commits that no cleanup knows, while cleanups run at once, pause and are killed.
import Digests
import MeshSimulation
import Registry
import RegistryCleanup
import Solver
import Synchronization

@testable import Publishing

/// The protocol, the policy and the executor are the real ones. Builds share no ledger and no lock.
final class CleanupScenario: Sendable {
    /// A part of the protocol to leave out.
    enum Omission: CaseIterable, Sendable {
        case pins
        case marks
        case check
    }

    private struct Success {
        /// When its check began.
        let time: Int64
        let tags: [String]
    }

    private let repo: SimulatedCleanupRepo
    private let omission: Omission?
    private let successes = Mutex<[Success]>([])
    /// When `begin` returned.
    private let begun = Mutex<[CleanupID: Int64]>([:])
    private let exited = Mutex<Set<CleanupID>>([])

    private static let hour = 3_600_000
    private static let versionCount = 3
    /// Two cleanups can each take a build's stages, and then its index.
    private static let roundsMax = 5

    private var world: SimulatedWorld { repo.world }

    private init(_ repo: SimulatedCleanupRepo, _ omission: Omission?) {
        self.repo = repo
        self.omission = omission
    }

    static func run(seed: UInt64, without omission: Omission? = nil) throws -> SimulatedWorld {
        try Simulation.run(seed: seed) { clock in
            let world = SimulatedWorld(seed: seed, clock: clock, faults: .none)
            do {
                try await CleanupScenario(try SimulatedCleanupRepo(world), omission).run()
            } catch { world.require(false, "the scenario failed: \(error)") }
            return world
        }
    }

    private func run() async throws {
        for version in 0..<Self.versionCount { try await build(version, "old\(version)") }
        successes.withLock { $0 = [] }
        try await sleep(3 * Self.hour)
        let old = repo.present
        await withDiscardingTaskGroup { group in
            for number in 0..<2 + world.below(4) {
                let (version, start) = (world.below(Self.versionCount), drawStart())
                group.addTask { [self] in
                    await run("b\(number)", after: start, killed: 10) { try await self.build(version, "b\(number)") }
                }
            }
            for number in 0..<1 + world.below(2) {
                let (kept, start) = (Set(old.filter { _ in world.chance(12) }), drawStart())
                group.addTask { [self] in
                    await run("c\(number)", after: start, killed: 25) { try await self.cleanup("c\(number)", kept) }
                }
            }
        }
        try await sleep(Int(repo.lag))
        try await cleanup("last", Set(repo.present), isCalm: true)
        let left = repo.present.filter { CleanupTag($0) != nil }
        world.require(left.isEmpty, "the last cleanup left \(left)")
    }

    /// Some begin when the tags of a paused cleanup have expired.
    private func drawStart() -> Int { world.below(2_500) + (world.chance(8) ? 21 * Self.hour : 0) }

    private func sleep(_ milliseconds: Int) async throws {
        try await world.clock.sleep(for: .milliseconds(milliseconds))
    }

    private func run(
        _ name: String, after start: Int, killed percent: Int, _ work: @escaping @Sendable () async throws -> Void
    ) async {
        try? await sleep(start)
        let lifetime = world.chance(percent) ? world.below(2_500) : nil
        await withTaskGroup { group in
            group.addTask { [world] in
                do { try await work() } catch { world.require(Task.isCancelled, "\(name) failed: \(error)") }
            }
            if let lifetime { group.addTask { try? await self.sleep(lifetime) } }
            await group.next()
            group.cancelAll()
        }
    }

    // MARK: Builds

    private func build(_ version: Int, _ name: String) async throws {
        let pins = StagePins(
            repo, now: { [world] in world.milliseconds }, nonce: { [world] in "\(world.below(.max))" },
            clock: world.clock)
        // The meta- tag exists already, is new, or is not written.
        let commit = ["old\(version)", name, nil][world.below(3)]
        for _ in 0..<Self.roundsMax {
            let names = try await repo.listing().names
            let image = try await stages(of: version, names, avoiding: try await pins.marked(in: names))
            if let tag = commit.map({ "meta-app_\($0)_\(image.tag)" }), !names.contains(tag) {
                try await repo.write(tag)
            }
            let time = world.milliseconds
            if omission != .check {
                let verdict = try await pins.check([image]) { tag, stages in
                    if omission != .pins { try await repo.put(tag, stages: stages) }
                    return omission != .pins
                }
                guard verdict.deleted.isEmpty, verdict.marked.isEmpty else {
                    world.say("\(name): lost \(verdict.deleted.sorted()), marked \(verdict.marked.sorted())")
                    continue
                }
            }
            let success = Success(time: time, tags: image.stages + [image.tag])
            world.say("\(name): succeeded with \(success.tags), checked at \(time)")
            successes.withLock { $0.append(success) }
            return verify(success)
        }
        throw PublishingError("it lost stages \(Self.roundsMax) times")
    }

    /// A tool, and for each platform a base that all versions share and a stage on it. Version 0 has two platforms.
    private func stages(of version: Int, _ names: [String], avoiding marked: Set<String>) async throws
        -> StagePins.Image
    {
        func stage(_ name: String, on parent: String? = nil, from source: String? = nil) async throws -> String {
            let digest = StageDigest(of: [name])
            var labels: [String: String] = [:]
            labels["werf.io/parent-stage-id"] = parent
            labels["werf-import-source-stage-id-0"] = source
            let fitting = TagListing(names).candidates(of: digest).map(\.description).filter {
                !marked.contains($0) && repo.entry($0)?.labels["werf.io/parent-stage-id"] == parent
            }
            if let oldest = fitting.first { return oldest }
            // A secondary repo has the first stage of each digest, which comes back under the same tag.
            let first = firstStages.withLock { $0[digest] }.flatMap(repo.entry)
            if let first, first.labels == labels, !marked.contains(first.tag), world.chance(40) {
                try await repo.write(first.tag, labels: labels)
                return first.tag
            }
            let tag = StageID(digest: digest, timestamp: nextTimestamp()).description
            firstStages.withLock { $0[digest] = $0[digest] ?? tag }
            try await sleep(world.below(400))
            try await repo.write(tag, labels: labels)
            return tag
        }
        let tool = try await stage("tool")
        var (all, tops) = ([tool], [String]())
        for platform in version == 0 ? ["amd64", "arm64"] : ["amd64"] {
            let base = try await stage("base \(platform)")
            tops.append(try await stage("app \(version) \(platform)", on: base, from: tool))
            all += [base] + tops.suffix(1)
        }
        guard tops.count > 1 else { return StagePins.Image(tag: tops[0], stages: all) }
        let index = StageID(indexOf: tops).description
        if try await !repo.exists(index) { try await repo.write(index, stages: tops) }
        return StagePins.Image(tag: index, stages: all)
    }

    private let firstStages = Mutex<[StageDigest: String]>([:])
    private let lastTimestamp = Mutex<Int64>(0)

    private func nextTimestamp() -> Int64 {
        let now = world.milliseconds
        return lastTimestamp.withLock { last in
            last = max(now, last + 1)
            return last
        }
    }

    /// The promise: only a cleanup that began after a build's check may delete its stages.
    private func verify(_ success: Success) {
        for entry in success.tags.compactMap(repo.entry) {
            guard let run = entry.deleter, let start = begun.withLock({ $0[run] }) else { continue }
            world.require(start >= success.time, "\(run) deleted \(entry.tag) of a build that succeeded")
        }
    }

    // MARK: Cleanups

    private struct Deleter: ManifestDeleter {
        let work: @Sendable (Deletion) async throws -> Void

        func delete(_ deletion: Deletion) async throws { try await work(deletion) }
    }

    private func cleanup(_ name: String, _ kept: Set<String>, isCalm: Bool = false) async throws {
        let id = CleanupID(start: world.milliseconds, nonce: name)
        defer { exited.withLock { _ = $0.insert(id) } }
        let marks = CleanupMarks(id, in: repo, now: { [world] in world.milliseconds }, clock: world.clock)
        let deletionGuard = DeletionGuard(marks)
        try await marks.begin()
        begun.withLock { $0[id] = world.milliseconds }
        world.say("\(name): began as \(id)")
        var policy = CleanupPolicy(now: id.start)
        policy.keepList = kept
        policy.keepHours = world.chance(50) ? 2 : 0
        let first = policy.plan(try await repo.inventory())
        try await sleep(world.below(1_000))
        let replan: DeletionGuard.Replan = { [repo] earlier, pinned in
            policy.pinned = pinned
            return policy.plan(try await repo.inventory(), within: earlier)
        }
        let plan = try await omission == .marks ? replan(first, []) : deletionGuard.narrow(first, replan: replan)
        // It may be paused beyond its deadline, and a request may be in flight for hours.
        if !isCalm, world.chance(15) { try await sleep(world.below(30 * Self.hour)) }
        let flight = Mutex(!isCalm && world.chance(25) ? world.below(7 * Self.hour) : 0)
        let deleter = Deleter { [self] deletion in
            try await sleep(flight.withLock { exchange(&$0, with: 0) })
            try await repo.delay()
            for tag in deletion.tags { repo.remove(tag, by: id) }
            world.say("\(name): deleted \(deletion.tags)")
            successes.withLock { $0 }.forEach(verify)
        }
        _ = await PlanExecutor(deletionGuard.limiting(deleter), concurrency: 3).run(plan)
        let isSameHost = isCalm || world.chance(50)
        try await marks.end(isDead: { run in isSameHost && exited.withLock { $0.contains(run) } }) { tag in
            try await repo.delay()
            repo.remove(tag, by: id)
        }
    }
}
