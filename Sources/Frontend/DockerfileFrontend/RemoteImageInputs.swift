// The exchange with a remote caller around the lowering of one image.
package import BuildInputs
import DockerfileStages
import Fetching
import Images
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

    func noteMaterials(
        of lowered: LoweredImage, _ bases: [BaseName: BaseImage], from resolver: BaseImages, target: Platform
    ) async throws {
        for (name, base) in bases where !name.isLink {
            let platform = name.platform ?? target
            let digest = try await resolver.rootDigest(named: name.name, for: platform)
            caller.note(.image(base.reference, platform, digest), target: target)
        }
        for file in lowered.stages.flatMap(\.work.remoteFiles) {
            guard let digest = file.content else { continue }
            caller.note(.download(address: RemoteText.withoutCredentials(file.url), digest), target: target)
        }
        for source in lowered.repositories.map(\.source) {
            caller.note(source.material(at: inputs.commit(of: source)), target: target)
        }
    }
}

extension RepositorySource {
    package func material(at commit: String?) -> BuildMaterial {
        let fragment = reference + (subdirectory.isEmpty ? "" : ":" + subdirectory)
        return .git(
            address: RemoteText.withoutCredentials(url) + (fragment.isEmpty ? "" : "#" + fragment), commit: commit ?? ""
        )
    }
}
