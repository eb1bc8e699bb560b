// Finds out which programs have published a project's stages to a repo.
import Digests
import Stages
import Tasks

extension SecondaryRepo {
    /// Each of the three parts of the sample has this many stages. A stage costs two requests, once for each store.
    private static let sampleSize = 12

    /// Returns the label `werf-version` of a sample of the project's stages, newest first: the oldest stages, the newest,
    /// and those with the smallest digests, which are spread over the repo's life and seldom change.
    package func publishers(of project: String) async throws -> [String] {
        let ids = try await tags().sorted().compactMap { StageID(tag: $0) }
        let byAge = ids.sorted { $0.timestamp > $1.timestamp }
        let sample = Set(ids.prefix(Self.sampleSize) + byAge.prefix(Self.sampleSize) + byAge.suffix(Self.sampleSize))
        let labels = try await mapBounded(byAge.filter(sample.contains), atOnce: Self.sampleSize) { id in
            switch self {
            case .registry(let images): try await images.summaryIfUsable(id)?.labels
            case .local(let images): try images.labeledSummary(id)?.labels
            }
        }
        return labels.compactMap { $0?[StageLabel.projectName] == project ? $0?[StageLabel.versionName] : nil }
    }
}
