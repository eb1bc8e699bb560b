// The repositories that --repo and --meta-repo name.
import CommandSupport
package import Images

extension RepoOptions {
    package func repository() throws -> RepositoryName {
        do { return try RepositoryName(repo) } catch { throw UsageError("--repo=\(repo): \(error)") }
    }

    /// Nil without the flag, and for `:local`, which has no service tags.
    package func metaRepository(warn: (String) -> Void) throws -> RepositoryName? {
        guard let metaRepo, !metaRepo.isEmpty else { return nil }
        guard repo != ":local" else {
            warn("--meta-repo has no effect without a registry in --repo")
            return nil
        }
        do {
            return try RepositoryName(metaRepo)
        } catch { throw UsageError("--meta-repo=\(metaRepo): \(error)") }
    }
}
