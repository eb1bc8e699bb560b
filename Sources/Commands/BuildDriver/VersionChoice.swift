// Chooses the rules for a project that does not state its version of werf (WerfVersions.md).
import CommandSupport
import ProjectLoading
import Projects
import Publishing
import Reports

struct VersionChoice {
    let opened: OpenedProject
    let environment: BuildEnvironment

    /// Returns the project to build. The repo is read only if the versions would build a needed image differently.
    func project(for patterns: [String], finalOnly: Bool) async throws -> OpenedProject {
        let project = opened.project
        func images() throws -> [ProjectImage] {
            try project.sets(of: project.select(patterns, finalOnly: finalOnly).needed).joined().compactMap(
                project.image)
        }
        guard project.hasRepo, !project.isWerfVersionStated, project.werfVersion != .three,
            let difference = try opened.reading({ try project.versionDifference(in: images(), files: opened.files) })
        else { return opened }
        let problem = "\(difference.location): \(difference.text)"
        let lines = "Begin \(project.configPath) with the line `# werf-version: 2` or `# werf-version: 3`"
        if project.werfVersion == .two, let key = project.keyOfWerf2 {
            warn("\(problem). weft follows werf 2, because werf 3 rejects \(key.text) at \(key.location). \(lines).")
            return opened
        }
        let repo = environment.repos.isLocal ? "the local repo" : environment.repos.name(of: project)
        var publishers = try await stages.publishers(of: project.name, needsProof: Self.isWerf2)
        // The build may copy their stages, which would decide the next one. It reports a repo that can't be read.
        for other in environment.repos.others.secondaries(of: project.name, environment.repos) {
            publishers += (try? await other.publishers(of: project.name, needsProof: Self.isWerf2)) ?? []
        }
        switch RepoHistory(publishers: publishers) {
        case .werf2(let release):
            warn(
                "\(problem). weft follows werf 2, because werf \(release) has published to \(repo) or a secondary repo. \(lines)."
            )
            return try opened.following(.two)
        case .earlyWeft(let release):
            throw UsageError(
                "\(problem). There are stages of weft \(release) in \(repo) or a secondary repo, and that "
                    + "release followed werf 2 by default. \(lines): 2 keeps the images as they were.")
        case .open:
            environment.report(.detail("\(problem). weft follows werf 3. \(lines)."))
            return opened
        }
    }

    /// werf 2's rules can leave an image stale, so a newer stage of werf 3 must not be missed.
    private static func isWerf2(_ publisher: String) -> Bool {
        RepoHistory(publishers: [publisher]) == .werf2(release: publisher)
    }

    private var stages: SecondaryRepo {
        get throws {
            let repos = environment.repos
            return repos.isLocal
                ? .local(repos.localImages(of: opened.project.name))
                : SecondaryRepo(try repos.repository(), client: environment.client, store: environment.store)
        }
    }

    private func warn(_ text: String) { environment.report(.warning(text)) }
}
