// The mount key of a RUN that bind-mounts files of other stages (Digests.md#steps).

import Digests
import Fetching
import Sandbox
import Stages

struct MountKey {
    let digest: StageDigest
    private let order: StageOrder

    /// Nil for any other step.
    init?(_ keys: StepKeys, inputs: any StageInputs, mount: (StageIndex) async throws -> MountedStage) async throws {
        guard !keys.keys.isEmpty, case .run(let work) = keys.order.work else { return nil }
        var (paths, seeds) = ([StageIndex: [String]](), Set<StageIndex>())
        for mount in work.mounts {
            if case .bind(.stage(let stage), let path, _, _) = mount { paths[stage, default: []].append(path) }
            if case .cache(_, .stage(let stage)?, _, _, _, _, _, _, _) = mount { seeds.insert(stage) }
        }
        var trees: [StageIndex: [BlobDigest]] = [:]
        for (stage, paths) in paths.sorted(by: { $0.key < $1.key }) where !seeds.contains(stage) {
            let source = try await mount(stage)
            // Errors are left for the step to report.
            trees[stage] = try? paths.map { try source.digest(of: .mounted($0, of: source.root, on: source.lower)) }
        }
        guard let key = keys.order.mountKey(of: trees, files: { try inputs.contextName(of: keys.order.stage, $0) })
        else { return nil }
        (digest, order) = (key, keys.order)
    }

    /// An earlier result, as one that read this request's stages. `isOwn`: this host may keep it under its own signature.
    func result(in lookup: StepLookup) async -> (step: RememberedStep, isOwn: Bool)? {
        guard !order.ignoresCache, let expected = order.step(making: nil),
            let found = await lookup.find([digest], where: { $0.base == expected.base })?.result
        else { return nil }
        var step = RememberedStep(
            layer: found.step.layer, on: expected.base, reading: expected.sources, refreshedAt: found.step.refreshedAt)
        step.cacheWrite = found.step.cacheWrite
        return (step, lookup.memory.isOwn(found, as: digest, by: lookup.scope))
    }
}
