// Tracks the planned steps that use cache mounts: whose writes they need, and their setbacks.
import Digests
import Scheduling
import Stages

/// The table maps each writer to the steps that need its write. It also bounds a step's retries: after enough setbacks
/// its data counts as lost, and after a few more the step can never start.
struct CacheMountReaders: Sendable {
    private struct Reader: Sendable {
        var vertex: Scheduler.StageIndex?
        /// Grows each time that a node could not get the step's data.
        var setbacks = 0
        var hasRun = false
    }

    /// With this many setbacks a step's data counts as lost.
    private static let setbacksMax = 12
    /// The weight of a setback that waiting does not cure.
    private static let hardSetback = 4

    private var readers: [StageIndex: Reader] = [:]
    /// By the digest of a writer, the planned stages that need its write.
    private var dependents: [StageDigest: Set<StageIndex>] = [:]

    /// Resets the step's setbacks, and keeps the writers that earlier calls named for it.
    mutating func add(_ index: StageIndex, vertex: Scheduler.StageIndex, needing writers: [StageDigest]) {
        readers[index] = Reader(vertex: vertex)
        for writer in writers { dependents[writer, default: []].insert(index) }
    }

    mutating func noteRun(of index: StageIndex) { readers[index]?.hasRun = true }

    /// Returns false when the step has had too many setbacks to be tried again.
    mutating func noteSetback(of index: StageIndex, isHard: Bool) -> Bool {
        readers[index, default: Reader()].setbacks += isHard ? Self.hardSetback : 1
        return setbacks(of: index) <= Self.setbacksMax + Self.hardSetback
    }

    func setbacks(of index: StageIndex) -> Int { readers[index]?.setbacks ?? 0 }

    func hasLostData(_ index: StageIndex) -> Bool { setbacks(of: index) >= Self.setbacksMax }

    /// Returns the planned steps that need a write of one of `writers`, whether or not they have run.
    func dependents(of writers: [StageDigest]) -> Set<StageIndex> { Set(writers.flatMap { dependents[$0] ?? [] }) }

    /// Returns the stages that have not run, sorted, each with its vertex in the scheduler.
    func waiting(among stages: Set<StageIndex>) -> [(stage: StageIndex, vertex: Scheduler.StageIndex)] {
        stages.sorted().compactMap { stage in readers[stage].flatMap { $0.hasRun ? nil : $0.vertex }.map { (stage, $0) }
        }
    }
}
