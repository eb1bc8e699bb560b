// The results that a finished build used, and how they depend on each other.
package import Digests
package import Solver
package import Stages

package struct UsedSteps: Sendable {
    struct Step: Sendable {
        let result: CachedResult
        /// The nearest steps that it stands on or reads.
        let inputs: [StageDigest]
        /// Its layer is part of an image.
        var isInImage: Bool
    }

    private(set) var steps: [StageDigest: Step] = [:]
    /// The cache mounts of all steps.
    private(set) var mounts: Set<MountedCache> = []
    /// Steps for which no record was found.
    package private(set) var unrecordedCount = 0

    package static func digests(of images: [SolvedImage]) -> [StageDigest] {
        Set(images.flatMap { image in image.stages.indices.compactMap { digest($0, of: image) } }).sorted()
    }

    private static func digest(_ number: Int, of image: SolvedImage) -> StageDigest? {
        let stage = image.stages[number]
        return stage.publicity == .step && stage.work.changesFiles ? image.digest(number) : nil
    }

    /// Of a build without a mesh. The store keeps the imported ones.
    package init(_ images: [SolvedImage], _ local: LocalSteps) {
        for image in images { add(image, among: images, local.results) }
        for step in steps.values { local.keep(step.result) }
    }

    /// Of a build on a mesh.
    package init(_ images: [SolvedImage], signed: [StageDigest: [StatedStep]], _ imports: CacheImports) {
        for image in images {
            add(image, among: images) { digest in
                signed[digest, default: []].map { CachedResult(keys: [digest], stated: $0) }
                    + imports.results(of: digest)
            }
        }
    }

    private mutating func add(
        _ image: SolvedImage, among images: [SolvedImage], _ results: (StageDigest) -> [CachedResult]
    ) {
        var inImage: Set<Int> = []
        for (number, stage) in image.stages.enumerated().reversed()
        where stage.collectsSteps || inImage.contains(number) {
            if let parent = stage.parent { inImage.insert(parent.number) }
        }
        var chains = LayerChains()
        // By stage, the steps that stand for it.
        var tops: [[StageDigest]] = []
        for (number, stage) in image.stages.enumerated() {
            chains.begin(stage)
            var seen: Set<StageDigest> = []
            let inputs = stage.inputs.flatMap { tops[$0.number] }.filter {
                seen.insert($0).inserted
            }
            tops.append(inputs)
            guard let digest = Self.digest(number, of: image), let layer = image.layer(number, among: images) else {
                continue
            }
            let fitting = results(digest).filter { $0.step.layer == layer && chains.fits($0.step) }
            chains.add(layer)
            mounts.formUnion(stage.caches)
            guard let result = fitting.max(by: { $0.step.refreshedAt < $1.step.refreshedAt }) else {
                unrecordedCount += 1
                continue
            }
            tops[number] = [digest]
            steps[digest] = Step(
                result: result, inputs: inputs, isInImage: inImage.contains(number) || steps[digest]?.isInImage == true)
        }
    }

    /// The results of one entry: the step's, then those that it depends on, the nearest first.
    func lineage(of digest: StageDigest, hasAllSteps: Bool) -> [CachedResult] {
        var (open, seen, results) = ([digest][...], Set<StageDigest>(), [CachedResult]())
        while let next = open.popFirst(), results.count < CacheEntry.resultsMax {
            guard seen.insert(next).inserted, let step = steps[next], hasAllSteps || step.isInImage else { continue }
            results.append(step.result)
            open += step.inputs
        }
        return results
    }
}
