// Collects the step results that a finished build used, for exporting them.
package import Digests
package import Executor
package import Solver
package import Stages

/// The collection has each used step once, whether it was built or was a cache hit, and orders it after its inputs.
package struct UsedSteps: Sendable {
    struct Step: Sendable {
        /// Nil if the result came without one.
        let record: StepRecord?
        /// The outer optional is nil if the build used only steps that read this one, and had no access to its layer.
        let layer: LayerID??
        /// The nearest steps that it is built on or reads.
        let inputs: [StageDigest]
        /// Its layer is part of an image.
        var isInImage: Bool
        /// The entries to export: one record with all keys, or on a mesh a signed record for each key.
        var entries: [RemoteCacheEntry] = []
    }

    private(set) var steps: [StageDigest: Step] = [:]
    /// The digests of `steps`, each after those of its inputs.
    private(set) var order: [StageDigest] = []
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
            let keys = Self.keys(digest, step.record)
            let records = StepChoice.bestRecords(
                among: keys.flatMap { byKey[$0] ?? [] }.filter {
                    $0.record.layer == layer && $0.record.base == step.record?.base ?? $0.record.base
                })
            steps[digest]?.entries = keys.compactMap { key in
                records[key].map { RemoteCacheEntry(keys: [key], content: .step($0)) }
            }
            if records.isEmpty { unsignedCount += 1 }
        }
        return unsignedCount
    }

    /// Lets later builds without the flags use the imported results, and outdates the ones that those replace.
    package func save(importsOf imports: RemoteCacheImports, in store: StepStore) {
        for (digest, step) in steps {
            let keys = Self.keys(digest, step.record)
            guard let record = step.record, keys.contains(where: imports.hasFound) else { continue }
            for key in keys { try? store.save(record.signed(nil), as: key, by: .owner) }
        }
    }

    static func keys(_ digest: StageDigest, _ record: StepRecord?) -> [StageDigest] {
        [digest] + (record?.keys.dropFirst().filter { $0 != digest } ?? [])
    }

    private mutating func add(_ image: SolvedImage, among images: [SolvedImage]) {
        var inImage: Set<Int> = []
        for (number, stage) in image.stages.enumerated().reversed()
        where stage.collectsSteps || inImage.contains(number) {
            if let parent = stage.parent { inImage.insert(parent.number) }
        }
        // For each stage, the nearest steps: its own, or else those of its inputs.
        var tops: [[StageDigest]] = []
        for (number, stage) in image.stages.enumerated() {
            var seen: Set<StageDigest> = []
            let inputs = stage.inputs.flatMap { tops[$0.number] }.filter { seen.insert($0).inserted }
            tops.append(inputs)
            if stage.publicity == .published { mounts.formUnion(stage.caches) }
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
                step.entries = [RemoteCacheEntry(keys: Self.keys(digest, record), content: .step(record.signed(nil)))]
            }
            if layer != nil { mounts.formUnion(stage.caches) }
            if steps.updateValue(step, forKey: digest) == nil { order.append(digest) }
        }
    }
}
