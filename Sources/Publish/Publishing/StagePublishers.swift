// Finds out which programs have published a project's stages to a repo.
import Digests
import Stages
import Tasks

extension SecondaryRepo {
    /// Each of the three parts of the sample has this many stages. A stage costs two requests, once for each store.
    private static let sampleSize = 12

    /// Returns the label `werf-version` of a sample of the project's stages, newest first: the oldest stages, the newest,
    /// and those with the smallest digests, which are spread over the repo's life and seldom change.
    ///
    /// - Parameter needsProof: whether a publisher counts only if no newer stage overrules it. All stages that are newer
    ///   than the newest one of such a publisher are read too.
    package func publishers(of project: String, needsProof: (String) -> Bool) async throws -> [String] {
        let ids = try await tags().sorted().compactMap { StageID(tag: $0) }
        let byAge = ids.sorted { $0.timestamp > $1.timestamp }
        let sample = Set(ids.prefix(Self.sampleSize) + byAge.prefix(Self.sampleSize) + byAge.suffix(Self.sampleSize))
        let sampled = try await publishers(of: project, among: byAge.filter(sample.contains))
        guard let newest = sampled.first(where: { needsProof($0.publisher) }) else { return sampled.map(\.publisher) }
        let wider = byAge.filter { $0.timestamp >= newest.id.timestamp || sample.contains($0) }
        return try await publishers(of: project, among: wider).map(\.publisher)
    }

    private func publishers(of project: String, among ids: [StageID]) async throws -> [(id: StageID, publisher: String)]
    {
        let labels = try await mapBounded(ids, atOnce: Self.sampleSize) { id in
            switch self {
            case .registry(let images): try await images.summaryIfUsable(id)?.labels
            case .local(let images): try images.labeledSummary(id)?.labels
            }
        }
        return zip(ids, labels).compactMap { id, labels in
            guard labels?[StageLabel.projectName] == project else { return nil }
            return labels?[StageLabel.versionName].map { (id: id, publisher: $0) }
        }
    }
}
