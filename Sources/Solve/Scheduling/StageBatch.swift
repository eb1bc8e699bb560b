// Stages on their way into a scheduler: what each needs, and its parents in one flat array.

extension Scheduler {
    /// What the scheduler must know of a stage. What the stage means is the caller's.
    package struct StageWork: Sendable, Hashable {
        /// Nanoseconds, learned from earlier builds; 0: unknown.
        package var expected: Int64
        /// The same on a node that emulates its platform.
        package var expectedEmulated: Int64 = 0
        /// Nanoseconds that are likely to pass after it until the build's end, in stages that the scheduler will only hear
        /// of later; 0: unknown. Counts for its rank, as if such a stage waited for it already.
        package var after: Int64
        /// Bytes to fetch when it runs elsewhere than its first parent did. A transfer ran where its own first parent did.
        package var bytes: Int64
        /// Bytes of memory that it is likely to need; 0: unknown.
        package var memory: Int64
        package var place: Place
        /// The node that rendezvous hashing names: wins where costs are equal.
        package var home: NodeID?
        package var slot: SlotClass
        /// May run in one shard with all its parents.
        package var chainable: Bool
        /// May be copied to another node, or recalled at the risk that it has started: not so with secrets.
        package var movable: Bool
        /// False where `expected` is good enough for its rank, but not for running it twice.
        package var isCopiedWhenOverdue = true
        /// Bits that a node's `capabilities` must have.
        package var capabilities: UInt32
        /// Bits that a node's `nativePlatforms` or `emulatedPlatforms` must have.
        package var platforms: UInt32 = 0

        var requirements: Requirements {
            Requirements(capabilities: capabilities, platforms: platforms)
        }

        /// Nanoseconds that emulation adds; nil unless both durations were learned.
        var emulationCost: Int64? { expected > 0 && expectedEmulated > 0 ? max(expectedEmulated - expected, 0) : nil }

        package init(
            slot: SlotClass = .run, expected: Int64 = 0, after: Int64 = 0, bytes: Int64 = 0, memory: Int64 = 0,
            place: Place = .anywhere, home: NodeID? = nil, chainable: Bool = false, movable: Bool = true,
            capabilities: UInt32 = 0
        ) {
            self.expected = expected
            self.after = after
            self.bytes = bytes
            self.memory = memory
            self.place = place
            self.home = home
            self.slot = slot
            self.chainable = chainable
            self.movable = movable
            self.capabilities = capabilities
        }
    }

    package enum Place: Sendable, Hashable {
        case anywhere
        /// Where its first parent ran, as for `bytes`, while that node is there; otherwise anywhere.
        case withParent
        /// On this node only; waits until the node is there.
        case node(NodeID)
    }

    /// Stages with consecutive indices, parents before children.
    package struct StageBatch: Sendable {
        /// Index of the batch's first stage: how many stages the build already has.
        package let first: StageIndex
        private(set) var works: [StageWork] = []
        /// Stage `first + i` has `parents[ends[i - 1]..<ends[i]]`.
        private(set) var parents: [StageIndex] = []
        private(set) var ends: [Int32] = []
        /// By stage, of its `bytes` those that nodes had before.
        private(set) var held: [Int32: [NodeID: Int64]] = [:]
        private(set) var benefits: [Int32: CacheBenefit] = [:]

        package init(first: StageIndex = StageIndex(0)) { self.first = first }

        package var count: Int { works.count }

        package mutating func reserveCapacity(stages: Int, parents count: Int) {
            works.reserveCapacity(stages)
            ends.reserveCapacity(stages)
            parents.reserveCapacity(count)
        }

        /// For a stage of class `run` in this batch.
        package mutating func setBenefit(_ benefit: CacheBenefit, of stage: StageIndex) {
            benefits[stage.raw] = benefit
        }

        /// Adds a stage and answers its index. Parents are stages with lower indices, finished or not, each named once.
        ///
        /// - Parameter bytes: of `work.bytes` those that nodes have already, wherever its parents run.
        @discardableResult
        package mutating func append(
            _ work: StageWork, parents newParents: ArraySlice<StageIndex>, held bytes: [NodeID: Int64] = [:]
        ) -> StageIndex {
            let index = StageIndex(first.raw + Int32(works.count))
            for parent in newParents {
                precondition(parent.raw >= 0 && parent < index, "a stage's parents are added before it")
                parents.append(parent)
            }
            works.append(work)
            ends.append(Int32(parents.count))
            if !bytes.isEmpty { held[index.raw] = bytes }
            return index
        }

        @discardableResult
        package mutating func append(
            _ work: StageWork, parents newParents: [StageIndex] = [], held bytes: [NodeID: Int64] = [:]
        ) -> StageIndex {
            append(work, parents: newParents[...], held: bytes)
        }
    }
}
