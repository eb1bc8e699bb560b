// The check that a thin client has no stage to build that mounts one of its paths (Hosts.md#limits-of-thin-clients).
import CommandSupport
import Projects
import Solver
import Stages
import StapelFrontend
import StapelStages

extension BuildSession {
    /// Cache hits mount nothing, so where an image has such a mount a dry run decides.
    func refuseHostPaths(of reading: Reading, on backend: BuildBackend) async throws {
        guard let obstacle = environment.obstacle else { return }
        let settings = stapelSettings(reading, .build, backend, [])
        let suspects = reading.images.enumerated().compactMap { number, request in
            request.image.stapel.flatMap { image in hostPath(of: image, settings).map { (number, image, $0) } }
        }
        guard !suspects.isEmpty else { return }
        let plan = try await dryRun(reading, on: backend)
        guard plan.failure == nil else { return }
        for (number, image, path) in suspects {
            let solved = plan.images[number]
            let reused = zip(solved.stages, solved.fates).compactMap { stage, fate in
                if case .reused = fate { stage.title.name } else { nil }
            }
            let missing = UserStage.allCases.first { !image.commands(of: $0).isEmpty && !reused.contains($0.rawValue) }
            guard solved.published == nil, let missing else { continue }
            throw UsageError(
                "\(image.location): stage \(missing.rawValue) of image \(reading.images[number].target.displayName) mounts "
                    + "\(path) of this host (fromPath), and this host cannot run steps\n"
                    + "  if the path holds only a cache: add it to `work.cachePaths` in the mesh config, and each node "
                    + "keeps its own\n  to build here: \(obstacle)")
        }
    }

    /// The first that is not declared a cache, of the image's own mounts and those that it inherits.
    private func hostPath(of image: StapelImage, _ settings: StapelSettings) -> String? {
        let chain = sequence(first: image) { image in
            guard case .image(let name) = image.base else { return nil }
            return opened.project.image(named: name)?.stapel
        }
        // A mount hides an inherited one at the same mount point.
        var targets: Set<String> = []
        for mount in chain.flatMap(\.mounts) where targets.insert(mount.to).inserted {
            guard case .path(let written) = mount.source,
                case .hostPath(let path, _, _) = settings.mount(ofPath: written, at: mount.to)
            else { continue }
            return path
        }
        return nil
    }
}
