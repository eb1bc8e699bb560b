// Remembers where an inner frontend has ended its images, for a frontend that adds a stage there.
import Solver
import Stages
import Synchronization

final class ImageEnds: Sendable {
    /// The last stage of each image that the inner frontend is done with, by the index that the added stage will have.
    private let lastStages = Mutex<[StageIndex: StageIndex]>([:])

    /// Returns the stage to build on, if the added stage comes next.
    func last(before request: ExpansionRequest) -> StageIndex? {
        lastStages.withLock { $0[StageIndex(image: request.image, number: request.stages.count)] }
    }

    /// Turns the end of an image into a wait for its last stage. Any other answer clears the end that was noted at its
    /// place, since the solver may take stages back.
    func postpone(_ answer: Expansion, of request: ExpansionRequest) -> Expansion {
        var expansion = answer
        let last: StageIndex? = if case .done(let last) = expansion.next { last } else { nil }
        let first = expansion.replaces?.number ?? request.stages.count
        lastStages.withLock { $0[StageIndex(image: request.image, number: first + expansion.stages.count)] = last }
        if let last { expansion.next = .needs([last]) }
        return expansion
    }
}
