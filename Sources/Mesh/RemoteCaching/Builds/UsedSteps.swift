// The results that a finished build used, and the entries of a remote cache that hold them.
package import Digests
package import Executor
package import Solver
package import Stages

package struct UsedSteps: Sendable {
    struct Step: Sendable {
        /// Nil for a result of a node of 0.3.0.
        let record: StepRecord?
        /// The outer nil: the build used only steps that read this one, and had no access to its layer.
        let layer: LayerName??
        /// The nearest steps that it is built on or reads.
        let inputs: [StageDigest]
        /// Its layer is part of an image.
        var isInImage: Bool
        /// What a cache can hold of it: one record with all keys, or on a mesh a signed one for each key.
        var results: [CachedResult] = []
    }

    private(set) var steps: [StageDigest: Step] = [:]
    /// The cache mounts of all steps.
    private(set) var mounts: Set<MountedCache> = []

    package init(_ images: [SolvedImage]) {
        for image in images { add(image, among: images) }
    }

    /// All keys of the results whose layers the build had.
    package var keys: [StageDigest] {
        Set(steps.filter { $0.value.layer != nil }.flatMap { [$0.key] + ($0.value.record?.keys ?? []) }).sorted()
    }

    /// Leaves only signed records to export, and gives the number of steps that have none.
    package mutating func sign(with candidates: [StepCandidate]) -> Int {
        let byKey = Dictionary(grouping: candidates.filter(\.isAvailable), by: \.key)
        var unsignedCount = 0
        for (digest, step) in steps {
            guard let layer = step.layer else { continue }
            let results = Self.keys(digest, step.record).compactMap { key in
                let same = byKey[key, default: []].filter {
                    $0.record.layer == layer && $0.record.base == step.record?.base ?? $0.record.base
                }
                return StepChoice(same).ranked.first.map { CachedResult(keys: [key], record: $0.record) }
            }
            steps[digest]?.results = results
            if results.isEmpty { unsignedCount += 1 }
        }
        return unsignedCount
    }

    /// Lets later builds without the flags use the imported results, and outdates the ones that those replace.
    package func save(in store: StepStore) {
        for (digest, step) in steps {
            guard let record = step.record else { continue }
            for key in Self.keys(digest, record) { try? store.save(record.signed(nil), as: key, by: .owner) }
        }
    }

    /// The step's entries, without their blobs. The first also has the steps that it depends on, the nearest first.
    func entries(of digest: StageDigest, for target: NamedCache) -> [CacheEntry] {
        func isExported(_ step: Step) -> Bool { !step.results.isEmpty && (target.hasAllSteps || step.isInImage) }
        guard let top = steps[digest], isExported(top) else { return [] }
        var entry = CacheEntry(buildClass: target.buildClass)
        var open = [digest][...]
        var seen: Set<StageDigest> = []
        while let next = open.popFirst() {
            guard seen.insert(next).inserted, let step = steps[next] else { continue }
            open += step.inputs
            if isExported(step), entry.results.count < CacheEntry.resultsMax { entry.results.append(step.results[0]) }
            // A step that is exported only under its content key would be missing from a lookup by digests.
            guard !isExported(step) || step.results[0].keys[0] != next, let record = step.record else { continue }
            entry.omitted.append(CachedResult(keys: [next], record: record.signed(nil)))
        }
        return [entry] + top.results.dropFirst().map { CacheEntry(buildClass: target.buildClass, results: [$0]) }
    }

    private static func keys(_ digest: StageDigest, _ record: StepRecord?) -> [StageDigest] {
        [digest] + (record?.keys.dropFirst().filter { $0 != digest } ?? [])
    }

    private mutating func add(_ image: SolvedImage, among images: [SolvedImage]) {
        var inImage: Set<Int> = []
        for (number, stage) in image.stages.enumerated().reversed()
        where stage.collectsSteps || inImage.contains(number) {
            if let parent = stage.parent { inImage.insert(parent.number) }
        }
        // By stage, the steps that stand for it.
        var tops: [[StageDigest]] = []
        for (number, stage) in image.stages.enumerated() {
            var seen: Set<StageDigest> = []
            let inputs = stage.inputs.flatMap { tops[$0.number] }.filter { seen.insert($0).inserted }
            tops.append(inputs)
            guard stage.publicity == .step, stage.work.changesFiles, let digest = image.digest(number) else { continue }
            let layer = image.layer(number, among: images)
            let record = image.stepRecord(number, among: images)
            guard layer != nil || record != nil else { continue }
            tops[number] = [digest]
            // Another image of the build may have had the layer.
            guard layer != nil || steps[digest] == nil else { continue }
            let isInImage = inImage.contains(number) || steps[digest]?.isInImage == true
            var step = Step(record: record, layer: layer, inputs: inputs, isInImage: isInImage)
            if layer != nil, let record {
                step.results = [CachedResult(keys: Self.keys(digest, record), record: record.signed(nil))]
            }
            if layer != nil { mounts.formUnion(stage.caches) }
            steps[digest] = step
        }
    }
}
