// The bases of a dry run: it names a stage of a secondary repo as if it had been copied, and copies nothing.
import Digests
package import Fetching
package import Stages

package struct PlannedStages: OwnStages {
    private let own: any OwnStages
    private let repo: String
    private let others: [SecondaryRepo]

    /// - Parameter repo: the own repo's name, as dependencies have it.
    package init(_ own: any OwnStages, named repo: String, _ others: [SecondaryRepo]) {
        self.own = own
        self.repo = repo
        self.others = others
    }

    package func image(named name: String) async throws -> BaseImage? {
        do {
            return try await own.image(named: name)
        } catch {
            guard name.hasPrefix(repo + ":"), let id = StageID(tag: name.dropFirst(repo.count + 1)) else { throw error }
            for other in others {
                if let image = try? await other.image(of: id) { return image }
            }
            throw error
        }
    }
}
