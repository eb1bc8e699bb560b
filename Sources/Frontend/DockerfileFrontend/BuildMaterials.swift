// Lists what a lowered image reads from elsewhere, for its provenance.
package import BuildInputs
import DockerfileStages
import Fetching
import Images
import Stages

extension DockerBuildInputs {
    func noteMaterials(
        of lowered: LoweredImage, _ bases: [BaseName: BaseImage], from resolver: BaseImages, _ inputs: InputTable,
        target: Platform
    ) async throws {
        for (name, base) in bases where !name.isLink {
            let platform = name.platform ?? target
            let digest = try await resolver.rootDigest(named: name.name, for: platform)
            note(.image(base.reference, platform, digest), target: target)
        }
        for file in lowered.stages.flatMap(\.work.remoteFiles) {
            guard let digest = file.content else { continue }
            note(.download(address: RemoteText.withoutCredentials(file.url), digest), target: target)
        }
        for source in lowered.repositories.map(\.source) {
            note(source.material(at: inputs.commit(of: source)), target: target)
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
