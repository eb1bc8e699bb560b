// Whether a published stage without a record had today's inputs at its commit (Digests.md#stages-without-a-record).
import BuildInputs
import Digests
import DockerfileStages
import Dockerfiles
package import FileTrees
import Git
import Images
package import Projects
import Stages
import Synchronization
import Tasks

package final class RecordlessCheck: Sendable {
    typealias Bases = [BaseName: BaseImage]

    private let history: ProjectHistory
    /// Stages that were found current. One that was not is replaced by a stage with a record.
    private let stored: StoredKeys
    /// `--backend-network`, which goes before every image's own.
    private let network: String?
    private let shared: SharedDigests
    private let flights = SingleFlight<Question>()
    private let verdicts = Mutex<[Question: Verdict]>([:])

    private struct Question: Hashable {
        let image: Int
        let commit: String
        /// Of its dependencies, which may be chosen again when a build is retried.
        let arguments: [String: String]
    }

    /// Of all stages of an image.
    private enum Verdict {
        case unknown
        /// The commit has the same configuration and context.
        case same
        /// Of a staged image: the input hashes that its stages had.
        case staged(Set<BlobDigest>)
        /// Of an unstaged one: the hash that would be published today, or nil if it had another.
        case unstaged(current: BlobDigest?)
    }

    /// - Parameter images: all of the project.
    package init(images: [ProjectImage], history: ProjectHistory, stored: StoredKeys, network: String?) {
        shared = SharedDigests(images.compactMap(\.dockerfile))
        self.history = history
        self.stored = stored
        self.network = network
    }

    /// False where it can't be told, as in a shallow clone that lacks the commit.
    ///
    /// - Parameter resolve: gives the bases of today's `recipe`. No name that only another commit has is looked up.
    func isCurrent(
        _ stage: Stage, of image: Int, _ recipe: ImageRecipe, in table: ImageTable, commit: String,
        resolve: () async throws -> Bases
    ) async -> Bool {
        guard let inputs = stage.selection.inputs else { return true }
        // A stage without a record was built by werf 2's rules, and an equal digest does not prove equal files.
        if !recipe.image.isDockerfileInContext || table.ignoreFiles.differsFromWerf2(recipe.image) { return false }
        if commit == history.head.id.hex, history.isHeadBuilt, !shared.hasSiblings(recipe.image) { return true }
        let keys = keys(inputs, recipe, commit)
        if stored.contains(keys.anywhere) || history.isHeadBuilt && stored.contains(keys.inContext) { return true }
        if shared.isShared(stage.title.place, of: recipe) { return false }
        let question = Question(image: image, commit: commit, arguments: recipe.dependencyArguments)
        let verdict = try? await flights.run(question) {
            if let known = verdicts.withLock({ $0[question] }) { return known }
            let verdict = (try? await self.verdict(question, recipe, table, resolve)) ?? .unknown
            verdicts.withLock { $0[question] = verdict }
            return verdict
        }
        let isComplete: Bool
        switch verdict ?? .unknown {
        case .unknown: return false
        case .same: isComplete = recipe.image.staged
        case .staged(let past):
            guard past.contains(inputs) else { return false }
            isComplete = true
        case .unstaged(let current):
            guard let current else { return false }
            isComplete = current == inputs
        }
        if isComplete || history.isHeadBuilt { stored.insert([isComplete ? keys.anywhere : keys.inContext]) }
        return true
    }

    /// The first hash of an unstaged image may not have seen all its inputs. `inContext` adds all that a base could make
    /// it read.
    private func keys(
        _ inputs: BlobDigest, _ recipe: ImageRecipe, _ commit: String
    ) -> (anywhere: BlobDigest, inContext: BlobDigest) {
        let image = recipe.image
        var hasher = InputHasher("current stage")
        hasher.add([InputRecord.version, commit, image.name, image.context, image.dockerfile])
        hasher.add(inputs)
        let anywhere = hasher.finish()
        hasher.add(bytes: history.contextID(image)?.bytes ?? [])
        hasher.add(recipe.givenArguments.sorted { $0.key < $1.key }.flatMap { [$0.key, $0.value] })
        hasher.add([image.target ?? "", image.network ?? "", image.cacheVersion])
        for list in [image.addHost, image.contextAddFiles, image.secrets.map(\.id)] { hasher.add(list) }
        return (anywhere, hasher.finish())
    }

    private func verdict(
        _ question: Question, _ recipe: ImageRecipe, _ table: ImageTable, _ resolve: () async throws -> Bases
    ) async throws -> Verdict {
        guard let commit = history.commit(question.commit), var image = try past(recipe.image, at: commit) else {
            return .unknown
        }
        if image == recipe.image, try history.hasSameFiles(image, commit) { return .same }
        image.werfVersion = .two
        let snapshot = try history.snapshot(of: commit)
        guard let dockerfile = try snapshot.files.dockerfiles.read(image.dockerfilePath) else { return .unknown }
        let past = ImageRecipe(
            image: image, dockerfile: try Dockerfile.parse(dockerfile, name: image.dockerfilePath),
            platforms: recipe.platforms,
            dependencyArguments: recipe.dependencyArguments, hasFromStage: recipe.hasFromStage)
        guard var source = table.inputs.source else { return .unknown }
        source.tree = snapshot.tree
        let names = try ImageContext(image, source.open(ContextSpec(of: image, snapshot.files)))
        if image.staged {
            return .staged(try DockerfileLowering.inputs(ofStaged: past, bases: await resolve(), names: names))
        }
        let bases = try? await resolve()
        let before = try UnstagedRecord.selection(past, bases: bases ?? [:], names: names).inputs
        // What keeps today's hash from being made, such as an uncommitted file, is for the build to report.
        let today = try? UnstagedRecord.selection(recipe, bases: bases ?? [:], names: table.context(of: question.image))
        guard today?.inputs == before, today?.needsRecord == false else { return .unstaged(current: nil) }
        return bases == nil ? .unknown : .unstaged(current: before)
    }

    /// Nil where the commit has no image that could have published the stage under this name.
    private func past(_ today: DockerfileImage, at commit: Commit) throws -> DockerfileImage? {
        if try history.hasSameConfig(commit) { return today }
        guard var image = try history.image(named: today.name, at: commit), image.staged == today.staged else {
            return nil
        }
        image.location = today.location
        image.network = network ?? image.network
        return image
    }
}
