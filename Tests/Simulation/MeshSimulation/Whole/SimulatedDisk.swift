// The store of one host: layers and remembered steps. It fills up, loses what was written last, and rots.
import Digests
import Gossip
import MeshProtocol
import Stages
import Synchronization

struct FullDisk: RetryableFailure, CustomStringConvertible {
    var description: String { "no space left on device" }
}

package final class SimulatedDisk: Sendable {
    private struct Layer {
        let writtenAt: Duration
        /// Its bytes are not what its name says.
        var isWrong = false
    }

    private struct State {
        var layers: [BlobDigest: Layer] = [:]
        var steps: [StageDigest: StepRecord] = [:]
        var room = Int.max
        var held: [HeldDigest] = []
        var dropped: [HeldDigest] = []
    }

    /// What was written so long before a loss of power is safe.
    private static let syncTime = Duration.seconds(5)

    private let clock: SimulatedClock
    private let state = Mutex(State())

    init(_ clock: SimulatedClock) { self.clock = clock }

    // MARK: Layers

    func has(_ layer: BlobDigest) -> Bool { state.withLock { $0.layers[layer] != nil } }
    var isFull: Bool { state.withLock { $0.layers.count >= $0.room } }

    /// Whether the bytes are right; nil: they are not there.
    func read(_ layer: BlobDigest) -> Bool? { state.withLock { state in state.layers[layer].map { !$0.isWrong } } }

    /// Whether the layer is there as its name says. One that is not is dropped.
    func verify(_ layer: BlobDigest) -> Bool {
        guard let isRight = read(layer) else { return false }
        if !isRight { drop(layer) }
        return isRight
    }

    func add(_ layer: BlobDigest) throws {
        try state.withLock { state in
            guard state.layers[layer] == nil else { return }
            guard state.layers.count < state.room else { throw FullDisk() }
            state.layers[layer] = Layer(writtenAt: clock.now.elapsed)
            state.held.append(HeldDigest(layer: layer))
        }
    }

    private func drop(_ layer: BlobDigest) {
        state.withLock { state in
            state.layers[layer] = nil
            state.dropped.append(HeldDigest(layer: layer))
        }
    }

    // MARK: Steps

    /// Those of which the layer is there.
    func remembered(_ steps: [StageDigest]) -> [StageDigest: StepRecord] {
        state.withLock { state in
            state.steps.filter { entry in
                steps.contains(entry.key) && entry.value.layer.map { state.layers[$0.diffID] != nil } ?? true
            }
        }
    }

    func remember(_ step: StepRecord, as digest: StageDigest) {
        state.withLock { state in
            state.steps[digest] = step
            state.held.append(HeldDigest(step: digest))
        }
    }

    /// What came and went since the last look.
    func takeNews() -> (held: [HeldDigest], dropped: [HeldDigest]) {
        state.withLock { state in
            defer {
                state.held = []
                state.dropped = []
            }
            return (state.held, state.dropped)
        }
    }

    // MARK: Faults

    /// Of what was written just now some is gone, and some is torn: these layers.
    func losePower(_ random: inout SeededGenerator) -> [BlobDigest] {
        let now = clock.now.elapsed
        let young = state.withLock { state in
            state.layers.filter { now - $0.value.writtenAt < Self.syncTime }.keys.sorted()
        }
        return young.filter { layer in
            guard random.chance(60) else { return false }
            if random.chance(50) { drop(layer) } else { state.withLock { $0.layers[layer]?.isWrong = true } }
            return true
        }
    }

    /// Some of its layers have other bytes from now on: these.
    func rot(_ random: inout SeededGenerator) -> [BlobDigest] {
        let rotten = state.withLock { $0.layers.keys.sorted() }.filter { _ in random.chance(40) }
        state.withLock { state in for layer in rotten { state.layers[layer]?.isWrong = true } }
        return rotten
    }

    /// Takes so many layers more; nil: as many as come.
    func setRoom(_ layers: Int?) {
        state.withLock { state in state.room = layers.map { state.layers.count + $0 } ?? .max }
    }
}
