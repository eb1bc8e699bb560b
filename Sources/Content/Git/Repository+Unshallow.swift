// Fetches the history that a shallow clone lacks.

extension Repository {
    /// Fetches all branches of `origin`, as werf does. Of builds that start together, one fetches.
    package func unshallow() throws {
        try withFetchLock(commonDirectory) {
            guard try git.ask(["rev-parse", "--is-shallow-repository"], in: workTree).firstLine == "true" else {
                return
            }
            guard let url = try GitConfig(git, in: workTree)["remote.origin.url"] else {
                throw GitError.fetchFailed(url: "origin", message: "the repository has no such remote")
            }
            let arguments = ["--unshallow", "origin", "+refs/heads/*:refs/remotes/origin/*"]
            try git.forRemotes(in: workTree).fetch(arguments, from: RemoteURL(url), in: workTree)
        }
    }
}
