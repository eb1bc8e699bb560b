// Turns --final-repo and --add-custom-tag into the copying and tagging of final images.
import CommandSupport
import Fetching
import Images
import ProjectLoading
import Projects
import Publishing
import Registry
import Solver

package struct FinalImageOptions: Sendable {
    let patterns: [String]
    let finalRepos: [String]
    let customTags: [String]

    package init(_ patterns: [String], copyingTo finalRepos: [String], tagging customTags: [String]) {
        self.patterns = patterns
        self.finalRepos = finalRepos
        self.customTags = customTags
    }

    /// Returns one for each final repo, and none when neither flag is given. Throws for a wrong value.
    func destinations(of session: BuildSession, _ fetcher: LayerFetcher) throws -> [FinalImages] {
        let project = session.opened.project
        let environment = session.environment
        var repos: [FinalRepo?] = try repositories().map { written, repository in
            try session.waitOutOutages(of: repository)
            try environment.client.requirePush(to: repository)
            return FinalRepo(
                name: written, repository: repository, from: try environment.export(of: project, from: fetcher))
        }
        if repos.isEmpty, !customTags.isEmpty { repos = [nil] }
        return try repos.map { repo in
            FinalImages(
                repo: repo, tagger: try customTags.isEmpty ? nil : customTagger(project, environment, repo),
                isCheck: session.flags.onlyChecks, report: environment.report)
        }
    }

    /// Of several spellings of one repo, the first counts.
    private func repositories() throws -> [(String, RepositoryName)] {
        var seen: Set<RepositoryName> = []
        return try finalRepos.map { written in
            do {
                return (written, try RepositoryName(written))
            } catch { throw UsageError("--final-repo=\(written): \(error)") }
        }
        .filter { seen.insert($0.1).inserted }
    }

    private func customTagger(_ project: Project, _ environment: BuildEnvironment, _ repo: FinalRepo?) throws
        -> CustomTagger
    {
        guard !environment.repos.isLocal else {
            throw UsageError("--add-custom-tag requires a registry: specify one with --repo")
        }
        let names = try project.select(patterns, finalOnly: true).chosen
        let tags: CustomTags
        do {
            tags = try CustomTags(customTags, of: names)
        } catch { throw UsageError("--add-custom-tag: \(error)") }
        let repository = try environment.repos.repository()
        let meta = MetaRepo(environment.repos.others.meta, of: try environment.repos.markers(of: project))
        let own = RegistryImages(client: environment.client, repository: repository, store: environment.store)
        return CustomTagger(tags, images: repo?.images ?? own, meta: meta)
    }
}
