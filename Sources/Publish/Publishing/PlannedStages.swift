// Resolves the bases of a dry run.
import Digests
package import Fetching
package import Images
package import Stages

/// A dry run copies nothing, so this names a stage of a secondary repo as if it had been copied. Digests are then those
/// of a real build.
package struct PlannedStages: OwnStages {
    private let own: any OwnStages
    private let repo: String
    private let repository: RepositoryName
    private let others: [SecondaryRepo]

    /// - Parameters:
    ///   - repo: the own repo's name, as dependencies have it.
    ///   - repository: of the references that `own` gives its stages. Input records hash a base's reference.
    package init(_ own: any OwnStages, named repo: String, in repository: RepositoryName, _ others: [SecondaryRepo]) {
        self.own = own
        self.repo = repo
        self.repository = repository
        self.others = others
    }

    package func image(named name: String) async throws -> BaseImage? {
        do {
            return try await own.image(named: name)
        } catch {
            guard name.hasPrefix(repo + ":"), let id = StageID(tag: name.dropFirst(repo.count + 1)),
                let reference = ImageReference(repository, tag: id.description)
            else { throw error }
            for other in others {
                guard let image = try? await other.image(of: id) else { continue }
                return BaseImage(
                    reference: reference, manifestDigest: image.manifestDigest, manifest: image.manifest,
                    config: image.config)
            }
            throw error
        }
    }
}
