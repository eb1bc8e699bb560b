// The state that all parts of a simulated world share: what is published, what nodes hold, what was seen to happen.
package import Digests
import Images
package import Scheduling
package import Stages
import Synchronization

/// One registry, its history, and a record of everything that happens, with time.
package final class SimulatedWorld: Sendable {
    struct Stored: Sendable {
        let content: StageContent
        let parent: StageID?
        let isStrange: Bool
        var labels: [String: String] = [:]
    }

    struct State {
        var random: SeededGenerator
        /// To be changed by `store`.
        var stored: [StageID: Stored] = [:]
        /// Of the contents of stored stages, by their manifests.
        var fingerprints: [BlobDigest: String] = [:]
        /// In the order of their making.
        var tags: [String] = []
        /// The stages of the one secondary repo.
        var secondary: [StageID] = []
        var broken: Set<StageID> = []
        /// Stages that can be described, and whose layers can't be read.
        var withoutLayers: Set<StageID> = []
        /// Layers of which the registry has the blobs.
        var uploaded: Set<BlobDigest> = []
        var lines: [String] = []
        /// Those who wait for a number of lines.
        var readers: [(count: Int, reader: AsyncStream<Void>.Continuation)] = []
        var violations: [String] = []
        /// Messages of the failures that were made.
        var faults: [String] = []
        var layerCount = 0
        /// What each layer was made by, and what it was made on; nil where that doesn't matter.
        var origins: [BlobDigest: (digest: StageDigest, below: String?)] = [:]
        /// The commit whose files a layer has.
        var commits: [BlobDigest: String] = [:]

        mutating func store(_ id: StageID, _ stage: Stored) {
            fingerprints[SimulatedRepo.manifestDigest(of: id)] = fingerprint(stage.content)
            stored[id] = stage
        }

        /// Names everything that a layer on top of `content` depends on: it is the same for a stage in the repo and for what
        /// was published as that.
        func fingerprint(_ content: StageContent) -> String {
            let bottom =
                switch content.root {
                case .scratch: "scratch"
                // A node is given a base in place of a stage of the repo.
                case .base(let base): fingerprints[base.manifestDigest] ?? base.manifestDigest.hex
                case .published(let id): fingerprints[SimulatedRepo.manifestDigest(of: id)] ?? id.description
                }
            return ([bottom] + content.layers.map(\.diffID.hex)).joined(separator: "+")
        }
    }

    package let clock: SimulatedClock
    package let faults: Faults
    let state: Mutex<State>

    /// Unix milliseconds at the start.
    static let epoch: Int64 = 1_700_000_000_000

    package init(seed: UInt64, clock: SimulatedClock, faults: Faults) {
        self.clock = clock
        self.faults = faults
        state = Mutex(State(random: SeededGenerator(seed: seed)))
    }

    // MARK: Chance

    package func chance(_ percent: Int) -> Bool { state.withLock { $0.random.chance(percent) } }
    package func below(_ limit: Int) -> Int { state.withLock { $0.random.below(limit) } }

    /// Unix milliseconds.
    package var milliseconds: Int64 { Self.epoch + clock.now.elapsed.milliseconds }

    package var moment: Scheduler.Moment { Scheduler.Moment(nanoseconds: clock.now.elapsed.milliseconds * 1_000_000) }

    /// The time that something takes. Throws when the caller is cancelled, unless the work is deaf.
    package func pass(longest milliseconds: Int) async throws {
        var length = Duration.milliseconds(below(milliseconds))
        if chance(faults.lateAnswers) { length += .seconds(60) }
        guard !chance(faults.deafWork) else { return await clock.sleepStubbornly(for: length) }
        try await clock.sleep(for: length)
    }

    /// Fails in `percent` of 100 calls.
    func mayFail(_ percent: Int, _ what: String) throws {
        guard chance(percent) else { return }
        let message = "\(what) broke"
        state.withLock { $0.faults.append(message) }
        say(message)
        throw SimulatedFault(description: message)
    }

    /// What was stopped did not fail, whatever came of it meanwhile. Those of builds before, the first `earlier`, stay.
    func forgive(_ what: String, after earlier: Int) {
        state.withLock { state in
            let forgiven = state.faults.dropFirst(earlier).filter { $0 != "\(what) broke" }
            state.faults = state.faults.prefix(earlier) + forgiven
        }
    }

    // MARK: What was seen

    package func say(_ line: String) {
        let time = clock.now.elapsed.milliseconds
        let readers = state.withLock { state in
            state.lines.append("[\(time)] \(line)")
            let count = state.lines.count
            guard state.readers.contains(where: { $0.count <= count }) else {
                return [AsyncStream<Void>.Continuation]()
            }
            defer { state.readers.removeAll { $0.count <= count } }
            return state.readers.filter { $0.count <= count }.map(\.reader)
        }
        for reader in readers { reader.finish() }
    }

    /// Returns when so many lines were said, or the task is cancelled.
    func wait(forLine count: Int) async {
        let (lines, reader) = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))
        state.withLock { state in
            if state.lines.count >= count { reader.finish() } else { state.readers.append((count, reader)) }
        }
        for await _ in lines {}
    }

    /// A rule that doesn't hold.
    package func require(_ isTrue: Bool, _ rule: @autoclosure () -> String) {
        guard !isTrue else { return }
        let text = rule()
        say("VIOLATION: \(text)")
        state.withLock { $0.violations.append(text) }
    }

    package var lines: [String] { state.withLock { $0.lines } }
    package var violations: [String] { state.withLock { $0.violations } }
    package var faultMessages: [String] { state.withLock { $0.faults } }
    package var stageIDs: [StageID] { state.withLock { $0.tags.compactMap { StageID(tag: $0) } } }

    /// Whether the two have the same files.
    func areEqual(_ one: StageContent, _ other: StageContent) -> Bool {
        state.withLock { $0.fingerprint(one) == $0.fingerprint(other) }
    }

    /// Whether the layer was made on `below`, or looked at nothing below it.
    func wasMade(_ layer: LayerID, on below: StageContent) -> Bool {
        state.withLock { state in
            guard let origin = state.origins[layer.diffID] else { return false }
            return origin.below.map { $0 == state.fingerprint(below) } ?? true
        }
    }

    /// Names a stage to be made: by its digest, its work, and what it is made on and from.
    func key(of order: ExecRequest, _ digest: StageDigest) -> String {
        let contents =
            (order.base == .anything ? [] : [order.parent]) + order.sources.sorted { $0.key < $1.key }.map(\.value)
        return state.withLock { state in
            ([digest.hex] + order.words + contents.map { state.fingerprint($0) }).joined(separator: " ")
        }
    }

    /// Whether the registry gives the layer as a part of `stage`.
    func has(_ layer: BlobDigest, in stage: StageID) -> Bool {
        state.withLock { state in
            guard state.tags.contains(stage.description), !state.broken.contains(stage) else { return false }
            return state.stored[stage]?.content.layers.contains { $0.diffID == layer } ?? false
        }
    }

    /// A layer that no other order came to.
    func makeLayer(_ order: ExecRequest) -> LayerID {
        let isLinked = order.base == .anything
        return state.withLock { state in
            state.layerCount += 1
            let layer = BlobDigest(of: Array("layer \(state.layerCount)".utf8))
            let below = isLinked ? nil : state.fingerprint(order.parent)
            if let digest = order.digest { state.origins[layer] = (digest, below) }
            state.commits[layer] = order.commit
            return LayerID(diffID: layer, byteCount: 1)
        }
    }

    // MARK: Before a build

    /// Time passes; tags vanish, stages break, some are rejected.
    package func decay(percent: Int) {
        state.withLock { state in
            for tag in state.tags {
                guard let id = StageID(tag: tag), state.random.chance(percent) else { continue }
                switch state.random.below(3) {
                case 0: state.tags.removeAll { $0 == tag }
                case 1: state.broken.insert(id)
                default: state.tags.append(tag + "-rejected")
                }
            }
        }
    }

    /// The registry loses blobs, which shows only to those who read them.
    func loseLayers(percent: Int) {
        let lost = stageIDs.filter { _ in chance(percent) }
        state.withLock { $0.withoutLayers.formUnion(lost) }
    }

    /// The secondary repo gets stages; the own repo keeps a third of them.
    func moveToSecondary(percent: Int) {
        for id in stageIDs where chance(percent) {
            let isKept = chance(33)
            state.withLock { state in
                if !state.secondary.contains(id) { state.secondary.append(id) }
                if !isKept { state.tags.removeAll { $0 == id.description } }
            }
        }
    }

    func labels(of id: StageID) -> [String: String] { state.withLock { $0.stored[id]?.labels ?? [:] } }

    /// Publishes a stage as an earlier build would have.
    package func add(
        _ id: StageID, content: StageContent = StageContent(root: .scratch), labels: [String: String] = [:]
    ) {
        state.withLock { state in
            state.tags.append(id.description)
            state.store(id, Stored(content: content, parent: nil, isStrange: true, labels: labels))
        }
    }
}

extension Duration {
    package var milliseconds: Int64 { components.seconds * 1_000 + components.attoseconds / 1_000_000_000_000_000 }
}

extension ExecRequest {
    var words: [String] {
        switch work {
        case .run(let run): run.arguments
        case .copy(let copy): copy.patterns
        default: []
        }
    }

    /// What a node remembers of what the step was made on.
    package var base: StepBase {
        if case .copy(let copy) = work, copy.isLinked { return .anything }
        guard case .base(let base) = parent.root else { return .chain(.chain(parent.layers.map(\.diffID))) }
        return .chain(.chain(base.config.diffIDs + parent.layers.map(\.diffID)))
    }
}
