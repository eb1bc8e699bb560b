// The frontend of a whole project: each image goes to the frontend of its kind.
import Solver
import Stages

struct ProjectFrontend: Frontend {
    let dockerfiles: any Frontend
    let stapel: any Frontend
    /// Numbers of the Stapel images.
    let stapelImages: Set<Int>

    private func frontend(of image: Int) -> any Frontend { stapelImages.contains(image) ? stapel : dockerfiles }

    func expand(_ request: ExpansionRequest) async throws -> Expansion {
        try await frontend(of: request.image).expand(request)
    }

    func earlySteps(_ request: EarlyRequest) async -> EarlySteps? {
        await frontend(of: request.image).earlySteps(request)
    }

    func isCurrent(_ stage: Stage, at index: StageIndex, commit: String, dependencies: [PublishedStage]) async -> Bool {
        await frontend(of: index.image).isCurrent(stage, at: index, commit: commit, dependencies: dependencies)
    }

    func isAncestor(_ question: AncestryQuestion) async throws -> Bool { try await stapel.isAncestor(question) }
}
