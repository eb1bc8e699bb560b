// Golden values of the messages about cache mounts, and of the fields for remote caches.
import Digests
import MeshProtocol
import RPC
import Reports
import Stages

extension GoldenMessages {
    static var caches: [(String, any Message)] {
        let other = BlobDigest(of: [2])
        var need = CacheMountNeed(cache: blob, writes: [other], generation: 1)
        need.holders = ["a"]
        need.saving = 3
        need.platform = "linux/amd64"
        need.isRerun = true
        var order = ExecRequest(
            stage: StageIndex(image: 0, number: 0), title: StageTitle(image: "a", name: "", text: "", place: ""),
            digest: nil, work: .config, parent: StageContent(root: .scratch), sources: [:], isRemembered: false,
            origins: nil)
        order.cacheNeeds = [need]
        order.cacheSalt = other
        var summary = SnapshotSummary(writes: [blob], needed: [other], generation: 1)
        summary.moveTime = 3
        summary.isPersonal = true
        var step = StepRecord(layer: nil, on: .anything)
        step.cacheWrite = blob
        var result = StageResult(layer: nil, pulledFrom: nil, duration: .zero)
        result.cacheWrite = blob
        result.cacheMoveTime = 4
        let query = CacheMountQuery(items: [
            CacheMountQuery.Item(cache: blob, writes: [other], generation: 1, alias: blob)
        ])
        let report = CacheMountReport(items: [CacheMountReport.Item(cache: blob, generation: 1, snapshots: [summary])])
        var transfer = CacheMountTransfer(partition: "ci", directory: blob, need: need, history: [5])
        transfer.step = other
        return [
            (
                "cache.order",
                ShippedRequest(
                    build: "b", order: order, contexts: [], layers: [], secrets: [], watcher: "w", partition: "ci")
            ),
            ("cache.step", CachedSteps(steps: [digest: step])),
            ("cache.result", StageOutcome.made(result)),
            ("cache.query", StepQuery(steps: [], partition: "ci", caches: query)),
            ("cache.report", CachedSteps(steps: [:], caches: report)),
            ("cache.outcome", StageOutcome.lacksCache(message: "a")),
            ("cache.transfer", transfer),
        ]
    }

    static var stepRecords: [(String, any Message)] {
        var record = StepRecord(layer: nil, on: .anything, refreshedAt: 1)
        record.createdAt = 2
        record.keys = [digest]
        var result = StageResult(layer: nil, pulledFrom: nil, duration: .zero)
        result.record = record
        var order = ExecRequest(
            stage: StageIndex(image: 0, number: 0), title: StageTitle(image: "a", name: "", text: "", place: ""),
            digest: nil, work: .config, parent: StageContent(root: .scratch), sources: [:], isRemembered: false,
            origins: nil)
        order.refreshedAt = 3
        order.hasCacheImports = true
        var (skipping, repeated, failed) = (order, StepQuery(steps: [], partition: "ci"), CachedSteps(steps: [:]))
        skipping.skipsRemoteCache = true
        repeated.isRepeated = true
        failed.hasFailed = true
        return [
            ("record.result", result), ("record.order", order), ("remote.skipped", skipping),
            ("remote.repeated", repeated), ("remote.failed", failed),
        ]
    }

    static var listedLayers: [(String, any Message)] {
        var (query, answer) = (LayerQuery(diffIDs: [blob]), LayerBlob(diffID: blob, blob: blob, byteCount: 9))
        query.acceptsList = true
        answer.list = [1, 2]
        answer.largeContents = [SizedBlob(digest: blob, byteCount: 7)]
        let whole = ShippedRequest(
            build: "b", order: order.order, contexts: [], layers: order.layers, secrets: [], watcher: "w",
            partition: "ci")
        return [("list.query", query), ("list.blob", answer), ("short.order", RequestLayers(of: whole).shorten(whole))]
    }

    static var remoteCache: [(String, any Message)] {
        var card = lockingCard
        card.hasRemoteCache = true
        var lookup = StepQuery(steps: [], partition: "ci")
        lookup.asksRemoteCache = true
        var restore = lookup
        restore.restores = true
        var answer = CachedSteps(steps: [:])
        answer.repository = "r.test/c"
        answer.blobs = [LayerBlob(diffID: blob, blob: BlobDigest(of: [2]), byteCount: 3)]
        return [
            ("remote.card", card), ("remote.lookup", lookup), ("remote.restore", restore), ("remote.answer", answer),
        ]
    }
}
