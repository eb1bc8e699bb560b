// Golden values of the messages about scopes.
import Digests
import MeshProtocol
import RPC
import Stages

extension GoldenMessages {
    static var scopes: [(String, any Message)] {
        var record = StepRecord(layer: nil, on: .anything)
        record.taint = StepTaint(audience: .repository, actors: ["a:41"])
        var order = ExecRequest(
            stage: StageIndex(image: 0, number: 0), title: StageTitle(image: "", name: "", text: "", place: ""),
            digest: nil,
            work: .config, parent: StageContent(root: .scratch), sources: [:], isRemembered: false, origins: nil)
        order.taint = StepTaint(audience: .buildClass, actors: ["a:41"])
        var shipped = ShippedRequest(
            build: "b", order: order, contexts: [], layers: [], secrets: [], watcher: "w", partition: "ci/r.f")
        shipped.caller = "c:42"
        var needs = NeedsQuery(objects: [], layers: [])
        needs.accessLists = ["ci/r"]
        var summary = BuildSummary(owner: "a", buildClass: "b", nonce: "c")
        summary.scope = "r.f"
        summary.tenant = "t"
        summary.source = "s"
        summary.images = ["i"]
        return [("scope.record", record), ("scope.order", shipped), ("scope.needs", needs), ("scope.summary", summary)]
    }
}
