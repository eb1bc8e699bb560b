// The exchange with a remote caller around the lowering of one image.
import BuildInputs
import DockerfileStages
import Fetching
import Projects
import Stages

struct RemoteImageInputs {
    private let inputs: InputTable
    private let caller: any RemoteInputs
    private let image: Int

    /// Nil unless the build is a remote caller's.
    init?(_ inputs: InputTable, image: Int) {
        guard let caller = inputs.requested?.caller else { return nil }
        (self.inputs, self.caller, self.image) = (inputs, caller, image)
    }

    /// Gets the files, secrets and agents that the steps read. Only the bases tell which: their variables and ONBUILD count.
    func completing(_ recipe: ImageRecipe, bases: [BaseName: BaseImage]) async throws -> ImageRecipe {
        let survey = try DockerfileLowering.survey(recipe, bases: bases)
        let files = survey.stages.flatMap { stage in stage.work.remoteFiles.map { ($0.url, stage.title.place) } }
        for (address, place) in files + survey.repositories.map({ ($0.source.url, $0.place) }) {
            do { try caller.checkFetch(of: address) } catch { throw BuildingError("\(place): \(error)") }
        }
        let tokens = survey.repositories.flatMap { RepositoryAddress.tokenSecrets(of: $0.source.url) }
        let granted = try await inputs.request(for: survey.stages.map(\.work), tokens: tokens, of: image)
        var recipe = recipe
        // Lowering asks only which secrets exist.
        recipe.image.secrets = granted?.secrets.map { Secret(id: $0, source: .value("")) } ?? []
        recipe.image.docker?.ssh = granted?.sshAgents.map { SSHSource(id: $0, paths: [$0]) } ?? []
        return recipe
    }
}
