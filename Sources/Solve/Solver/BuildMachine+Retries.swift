// Starts a failed build over where that can help: a reused stage was broken, or layers were lost with a node.
import Reports
import Scheduling

extension BuildMachine {
    /// What a failed round waits for before the next one begins.
    struct Retry: Equatable, Sendable {
        /// The images were built, and could not be delivered.
        let isAfterDelivery: Bool
        /// The repo has marked its broken stages, and another round is due.
        var isDue = false
    }

    /// Ends a failed round. The repo is asked whether it met broken stages: reuse does not look at layers.
    mutating func endOrRetry(isAfterDelivery: Bool = false) -> [Effect] {
        guard request.retries > 0, !isCancelled else { return end() }
        phase = .retrying(Retry(isAfterDelivery: isAfterDelivery))
        return [.rejectBroken]
    }

    mutating func retryingStep(_ event: Event, _ retry: Retry) -> [Effect] {
        var retry = retry
        switch event {
        case .cancelled(let reason):
            if retry.isDue || mustPlanAgain {
                failure = reason.message
                mustPlanAgain = false
            }
            return end()
        case .rejectionFailed(let message):
            return [.report(.warning("cannot mark broken stages as rejected: \(message)"))] + end()
        case .rejected(let hasRejected):
            guard hasRejected || mustPlanAgain else { return end() }
            guard carryover.hasRoundsLeft else {
                if retry.isAfterDelivery {
                    failure =
                        "image blobs went missing after each of \(carryover.round + 1) build attempts: find out "
                        + "what deletes blobs from \(request.repo), and build again. Last error: \(failure ?? "")"
                }
                return end()
            }
            retry.isDue = true
            phase = .retrying(retry)
        default: break
        }
        // The next round would take a late answer for one to its own question.
        return retry.isDue && openQuestions <= 0 ? startOver() : []
    }

    private mutating func startOver() -> [Effect] {
        let nodes = carryover.beginNextRound()
        self = BuildMachine(carryover, nodes: nodes, now: now)
        let missing = request.returnsImages ? "lost results" : "rejected or lost stages"
        return [.report(.warning("retrying the build without the \(missing)")), .list]
    }
}
