// Applies a `Selection` to one repo.
import Digests
import Solver
import Stages
import Tasks

/// The search reads candidates and checks commits only when the rule asks for them, and reads no candidate twice.
struct StageSearch {
    /// Nil for a stage that is gone or broken.
    typealias Read = @Sendable (StageID) async throws -> PublishedStage?

    private let selection: Selection
    private let isAncestor: AncestryCheck
    private let isCurrent: @Sendable (String) async -> Bool
    private var candidates: [Candidate]
    private var stages: [StageID: PublishedStage] = [:]
    private var commits: [String: Bool] = [:]
    private var ancestry: [AncestryQuestion: Bool] = [:]

    /// Candidates that are read, or commits that are checked, at once.
    private static let readAtOnce = 8

    init(
        _ selection: Selection, among ids: [StageID], isAncestor: @escaping AncestryCheck,
        isCurrent: @escaping @Sendable (String) async -> Bool
    ) {
        self.selection = selection
        self.isAncestor = isAncestor
        self.isCurrent = isCurrent
        candidates = ids.map { Candidate(id: $0) }
    }

    init(_ order: PublishRequest, among ids: [StageID]) {
        self.init(order.selection, among: ids, isAncestor: order.isAncestor, isCurrent: order.isCurrent)
    }

    /// Adds a stage that needs no reading.
    mutating func add(_ stage: PublishedStage, repo: Int = 0) {
        stages[stage.id] = stage
        candidates.removeAll { $0.id == stage.id }
        candidates.append(Candidate(id: stage.id, repo: repo, state: .read(labels: stage.labels)))
    }

    /// The chosen stage. Each call leaves out what earlier calls gave; no candidate is read twice.
    mutating func next(reading read: @escaping Read) async throws -> PublishedStage? {
        while true {
            switch selection.choose(among: candidates, isAncestor: { ancestry[$0] }, isCurrent: { commits[$0] }) {
            case .none: return nil
            case .stage(let id):
                candidates.removeAll { $0.id == id }
                return stages[id]
            case .verify(_, let commit): commits[commit] = await isCurrent(commit)
            case .ancestry(_, let questions):
                let answers = try await mapBounded(questions, atOnce: Self.readAtOnce, isAncestor)
                ancestry.merge(zip(questions, answers)) { $1 }
            case .read(let ids):
                for (id, stage) in zip(ids, try await mapBounded(ids, atOnce: Self.readAtOnce, read)) {
                    stages[id] = stage
                }
                let asked = Set(ids)
                for index in candidates.indices where asked.contains(candidates[index].id) {
                    candidates[index].state = stages[candidates[index].id].map { .read(labels: $0.labels) } ?? .unusable
                }
            }
        }
    }
}
