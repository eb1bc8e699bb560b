// A coordinator's part in moving a queued stage to an idle slot (MeshInternals.md#slot-offers).
package import Scheduling
import Tasks

/// Asks a node to give back a queued stage. Unless that has started, `WorkerLink.perform` throws `StageRecalled`.
package typealias StageRecall = @Sendable () async -> Void

/// The stage left its node's queue without having started.
package struct StageRecalled: Error {
    package init() {}
}

/// An idle slot that a node reserves until the offer is declined or released.
package struct SlotOffer: Sendable {
    package let node: Scheduler.NodeID
    fileprivate let release: @Sendable () -> Void
    private let answer = OnceAnswer<Bool>()

    package init(node: Scheduler.NodeID, release: @escaping @Sendable () -> Void) {
        self.node = node
        self.release = release
    }

    /// Waits for the answer. Only one task may ask.
    package func isAccepted() async -> Bool { await answer.value(ifCancelled: false) }

    /// The first answer counts.
    package func answer(accepted: Bool) { answer.give(accepted) }
}

/// The accepted offers whose stages have not reached their slots yet.
struct StageMoves {
    private var offers: [Scheduler.StageIndex: SlotOffer] = [:]

    /// Answers or releases the offer that `event` concerns, by what the machine has decided.
    mutating func note(_ event: BuildMachine.Event, _ effects: [BuildMachine.Effect]) {
        switch event {
        case .offered(let offer):
            for case .recall(let job) in effects {
                offers.updateValue(offer, forKey: job.vertex)?.release()
                return offer.answer(accepted: true)
            }
            offer.answer(accepted: false)
        case .jobFailed(let job, _, _):
            for case .run(let jobs, _) in effects where jobs[0].vertex == job.vertex {
                if jobs[0].node == offers[job.vertex]?.node { return }
            }
            offers.removeValue(forKey: job.vertex)?.release()
        case .began(let job), .waiting(let job, _, _), .ran(let job, _):
            offers.removeValue(forKey: job.vertex)?.release()
        default: break
        }
    }

    /// Sorted, so that a simulation is a function of its seed.
    func releaseAll() { for (_, offer) in offers.sorted(by: { $0.key < $1.key }) { offer.release() } }
}
