// How long work took in earlier builds, and what this build measured: by the names of image and stage.
import Digests
import Images
import Reports
import Scheduling
import Stages

/// The keys of learned durations: they stay the same when the contents of a stage change.
package enum DurationKey {
    static func run(_ title: StageTitle) -> String { key("run", title) }
    static func publish(_ title: StageTitle) -> String { key("publish", title) }
    /// An image that was built, from its opening to its end.
    static func image(_ name: String) -> String { "image \(name)" }
    /// A run on a node that emulates its platform.
    static func emulated(_ run: String) -> String { "emulated \(run)" }
    /// A run with the commands of `work`. On another branch, the same name may stand for other commands.
    static func exact(_ run: String, _ work: StageWork) -> String {
        let words: [String] =
            if case .stapel(let stapel) = work { stapel.commands?.items ?? [] } else { work.process?.arguments ?? [] }
        let hash = Mixing.hash(words.flatMap { $0.utf8 + [0] } + (work.process?.script ?? []))
        return "\(run) as \(String(UInt32(truncatingIfNeeded: hash), radix: 16))"
    }
    /// Not a duration but bytes: those of the layer that a run made.
    static func bytes(_ run: String) -> String { "bytes of \(run)" }
    /// Bytes, too: the peak memory of a run.
    static func memory(_ run: String) -> String { "memory of \(run)" }

    /// A Docker build's image is named after its directory, which differs between CI jobs. Nodes know it by this name.
    package static let anyImage = "*"

    /// The same key for an image with another name.
    package static func renamed(_ key: String, from old: String, to new: String) -> String {
        let starts = ["run ", "publish ", "image "].compactMap { key.firstRange(of: $0)?.upperBound }
        guard let start = starts.min(), key[start...].hasPrefix(old) else { return key }
        return key[..<start] + new + key[start...].dropFirst(old.count)
    }

    /// The stored form of `app/COPY1.2` is `app/COPY1 #2`.
    private static func key(_ word: String, _ title: StageTitle) -> String {
        guard let dot = title.name.lastIndex(of: ".") else { return "\(word) \(title)" }
        let suffix = title.name[dot...]
        return "\(word) \(title.description.dropLast(suffix.count)) #\(suffix.dropFirst())"
    }
}

/// The durations that the nodes of a mesh keep for a project.
package struct MeshBooks: Sendable {
    /// Each is an encoded `DurationBook`.
    let books: [[UInt8]]
    /// The image that the books call `DurationKey.anyImage`.
    let dockerImage: String?

    package init(_ books: [[UInt8]] = [], dockerImage: String? = nil) {
        self.books = books
        self.dockerImage = dockerImage
    }
}

/// What later builds learn from one step's result.
struct MeasuredRun {
    let key: String
    let work: StageWork
    let result: StageResult

    func add(to measured: inout [String: Int64], isEmulated: Bool, isOnMesh: Bool) {
        if isOnMesh { measured[DurationKey.bytes(key)] = result.layer?.byteCount ?? 0 }
        guard !result.isCached else { return }
        let run = isEmulated ? DurationKey.emulated(key) : key
        measured[run] = result.duration.wholeNanoseconds
        if isOnMesh { measured[DurationKey.exact(run, work)] = result.duration.wholeNanoseconds }
        if result.peakMemory > 0 { measured[DurationKey.memory(key)] = result.peakMemory }
    }
}

/// Learned durations, decoded when the first one is asked for: a build that finds everything asks for none.
struct ExpectedDurations: Sendable {
    private var encoded: [[UInt8]]
    private var books: [DurationBook] = []
    private let dockerImage: String?

    /// This host's book comes first, and the first that has a key counts.
    init(_ request: BuildRequest) {
        encoded = [request.durations] + request.meshDurations.books
        dockerImage = request.meshDurations.dockerImage
    }

    /// Nanoseconds; 0: unknown.
    mutating func expected(_ key: String) -> Int64 { known(key) ?? 0 }

    /// Adds what matters only on a mesh.
    mutating func complete(_ work: inout Scheduler.StageWork, of run: String, _ step: StageWork) {
        if step.process != nil { work.memory = expected(DurationKey.memory(run)) }
        let exact = DurationKey.exact(run, step)
        let native = known(exact)
        let emulated = known(DurationKey.emulated(exact))
        work.expected = native ?? work.expected
        work.expectedEmulated = emulated ?? work.expectedEmulated
        // What another client measured counts only for the same commands.
        work.isCopiedWhenOverdue =
            native != nil || emulated != nil
            || [run, DurationKey.emulated(run)].contains { books.first?.expected($0) != nil }
    }

    /// A book that cannot be read is ignored.
    mutating func known(_ key: String) -> Int64? {
        if !encoded.isEmpty {
            books = exchange(&encoded, with: []).map { (try? DurationBook(decoding: $0)) ?? DurationBook() }
        }
        if let duration = books.first?.expected(key) { return duration }
        let meshKey = dockerImage.map { DurationKey.renamed(key, from: $0, to: DurationKey.anyImage) } ?? key
        for book in books.dropFirst() {
            if let duration = book.expected(meshKey) { return duration }
        }
        return nil
    }
}

extension BuildMachine {
    /// What the scheduler is told of the run of a step or stage.
    mutating func runWork(_ index: StageIndex) -> Scheduler.StageWork {
        let stage = images[index.image].stages[index.number]
        let (expected, emulated) = expectedRun(index)
        // A node that goes on by itself saves a round trip; it also keeps its slot, which a long stage should not.
        let isChained =
            hasOtherNodes && stage.publicity == .step
            && (expected > 0 ? expected : emulated) <= Self.chainedMax
        var work = Scheduler.StageWork(
            slot: .run, expected: expected, bytes: ground(below: index).bytes,
            home: images[index.image].caches.warmest ?? home(of: index),
            chainable: isChained,
            movable: !stage.work.hasSecrets && !stage.work.isStateful && request.introspection == nil,
            capabilities: stage.work.requiredCapabilities.rawValue)
        work.platforms = platformBits(of: index)
        work.expectedEmulated = emulated
        if hasOtherNodes { durations.complete(&work, of: runKey(index), stage.work) }
        // No vertex publishes it yet.
        if images[index.image].early != nil { work.after = expectedAfterImages[index.image] }
        return work
    }

    /// Nanoseconds; 0: unknown.
    private mutating func expectedRun(_ index: StageIndex) -> (native: Int64, emulated: Int64) {
        let key = runKey(index)
        return (durations.expected(key), durations.expected(DurationKey.emulated(key)))
    }

    /// Nanoseconds that a stage may take for its node to go on with it without being asked.
    private static let chainedMax: Int64 = 2_000_000_000

    /// Of a native run. A title names its platform only in a build of several.
    func runKey(_ index: StageIndex) -> String {
        let key = DurationKey.run(title(of: index))
        guard let client = platforms.client, let platform = images[index.image].stages[index.number].platform,
            platform != client
        else { return key }
        return "\(key) for \(platform)"
    }

    func publishKey(_ index: StageIndex) -> String { DurationKey.publish(title(of: index)) }

    /// … and of its publication, after which come stages and images that are not named yet.
    mutating func publishWork(_ index: StageIndex) -> Scheduler.StageWork {
        let expected = durations.expected(publishKey(index))
        return Scheduler.StageWork(
            slot: .transfer, expected: expected, after: expectedAfter(index), place: .node(Self.ownNode), movable: false
        )
    }

    private mutating func expectedAfter(_ index: StageIndex) -> Int64 {
        let image = index.image
        if expectedAfterImages.isEmpty { learnAfterImages() }
        if images[image].expectedAfter.isEmpty { learnAfterStages(image) }
        return images[image].expectedAfter[index.number]
    }

    /// Nanoseconds for an image that this host never built. With 0, chains of images would run one after the other, and the
    /// last ones would leave slots idle.
    private static let unknownImage: Int64 = 1_000_000_000

    /// Of the images that wait for one the slowest way counts. Dependents come later in the request than what they need.
    private mutating func learnAfterImages() {
        var after = [Int64](repeating: 0, count: images.count)
        for image in images.indices.reversed() {
            let own = durations.known(DurationKey.image(images[image].name)) ?? Self.unknownImage
            let total = after[image].clampedSum(own)
            for dependency in images[image].target.needs where dependency < image {
                after[dependency] = max(after[dependency], total)
            }
        }
        expectedAfterImages = after
    }

    /// Published stages may be named one after the other: what they will take is known from earlier builds.
    private mutating func learnAfterStages(_ image: Int) {
        var after = [Int64](repeating: 0, count: images[image].stages.count)
        after[images[image].last?.number ?? after.count - 1] = expectedAfterImages[image]
        for number in after.indices.reversed() {
            let index = StageIndex(image: image, number: number)
            let (native, emulated) = expectedRun(index)
            let own = (native > 0 ? native : emulated).clampedSum(durations.expected(publishKey(index)))
            let total = after[number].clampedSum(own)
            for input in images[image].stages[number].inputs {
                after[input.number] = max(after[input.number], total)
            }
        }
        images[image].expectedAfter = after
    }
}
