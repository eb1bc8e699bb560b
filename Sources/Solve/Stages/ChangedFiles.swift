// The files of a git mapping that make a stage differ from an earlier one, as a dry run finds them.

package struct ChangedFiles: Hashable, Sendable {
    /// Where the mapping puts its files.
    package let destination: String
    package let commit: String
    /// `commit` is that of this host's last build; otherwise it is that of the stage below.
    package let isSinceLastBuild: Bool
    /// From the repository's root; never empty.
    package let paths: [String]

    package init(destination: String, commit: String, isSinceLastBuild: Bool, paths: [String]) {
        self.destination = destination
        self.commit = commit
        self.isSinceLastBuild = isSinceLastBuild
        self.paths = paths
    }
}
