// Golden values of the messages about queued steps, idle slots and durations.
import MeshProtocol
import RPC
import Reports
import Scheduling
import Stages

extension GoldenMessages {
    static var offers: [(String, any Message)] {
        var order = ExecRequest(
            stage: StageIndex(image: 0, number: 0), title: StageTitle(image: "a", name: "", text: "", place: ""),
            digest: nil, work: .config, parent: StageContent(root: .scratch), sources: [:], isRemembered: false,
            origins: nil)
        order.isFinal = true
        let release = ClaimRelease(number: 8, key: claimReleases.releases[0].key, isMade: false, isMoved: true)
        return [
            ("durations.query", DurationQuery(partition: "ci", project: "p", measured: [1])),
            ("durations.answer", DurationAnswer(book: [2])),
            ("offer.request", SlotRequest(taker: "t", buildClass: "ci", running: 3)),
            ("offer.reply", SlotReply(build: "b")),
            ("offer.recall", RecallRequest(watcher: "w")),
            ("offer.outcome", StageOutcome.recalled),
            ("offer.wait.nothing", StageEvents([], wait: .nothing)),
            ("offer.wait.slot", StageEvents([], wait: .slot)),
            ("offer.wait.otherBuild", StageEvents([], wait: .otherBuild)),
            ("offer.claim", ClaimReleases(releases: [release])),
            (
                "offer.order",
                ShippedRequest(
                    build: "b", order: order, contexts: [], layers: [], secrets: [], watcher: "w", partition: "ci")
            ),
            (
                "slot.groups",
                ShippedRequest(
                    build: "b", order: order, contexts: [], layers: [], secrets: [], watcher: "w", partition: "ci",
                    groups: ["c", "d"])
            ),
        ]
    }
}
