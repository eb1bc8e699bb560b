// Asks the frontend each question of ancestry once, whether a lookup, a publication or a copy needs the answer.
import Stages
import Synchronization
import Tasks

final class AncestryCache: Sendable {
    private let frontend: any Frontend
    private let flights = SingleFlight<AncestryQuestion>()
    private let answers = Mutex<[AncestryQuestion: Bool]>([:])

    init(_ frontend: any Frontend) { self.frontend = frontend }

    /// A failure is not kept: it may be the cancellation of one caller.
    func isAncestor(_ question: AncestryQuestion) async throws -> Bool {
        try await flights.run(question) {
            if let known = answers.withLock({ $0[question] }) { return known }
            let answer = try await frontend.isAncestor(question)
            answers.withLock { $0[question] = answer }
            return answer
        }
    }
}
