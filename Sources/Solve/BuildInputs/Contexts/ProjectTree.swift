// The files that a build takes its contexts from: those of a commit, in the loose mode too.
package import FileTrees
package import Git
import GoCompat
package import SystemPackage

package struct ProjectTree: Sendable {
    package let tree: FileTree
    package let contents: any FileContents
    /// The project's folder from the top of the work tree; empty at the top.
    package let projectPath: String
    package let projectDirectory: FilePath
    /// The top of the work tree.
    let workTree: FilePath
    /// Files of the tree as a checkout brings them.
    package let checkedOut: @Sendable ([TreeFile]) throws -> [TreeFile]
    /// False when no configuration of git makes a checkout change any of the files.
    let mayFilter: @Sendable ([TreeFile]) throws -> Bool
    /// The files below a directory that a checkout changes.
    package let conversions: @Sendable (PathBytes) throws -> CheckoutConversions
    /// A file that only the disk has because git ignores it, by a pattern from the top of the work tree.
    let firstIgnoredFile: @Sendable (PathBytes) -> PathBytes?
    /// Changes that are not in the commit; empty where they don't matter.
    private let changes: @Sendable () throws -> [WorkTreeChange]

    private init(
        tree: FileTree, contents: any FileContents, projectPath: String, projectDirectory: FilePath,
        workTree: FilePath,
        checkedOut: @escaping @Sendable ([TreeFile]) throws -> [TreeFile],
        mayFilter: @escaping @Sendable ([TreeFile]) throws -> Bool,
        conversions: @escaping @Sendable (PathBytes) throws -> CheckoutConversions,
        firstIgnoredFile: @escaping @Sendable (PathBytes) -> PathBytes?,
        changes: @escaping @Sendable () throws -> [WorkTreeChange]
    ) {
        self.tree = tree
        self.contents = contents
        self.projectPath = projectPath
        self.projectDirectory = projectDirectory
        self.workTree = workTree
        self.checkedOut = checkedOut
        self.mayFilter = mayFilter
        self.conversions = conversions
        self.firstIgnoredFile = firstIgnoredFile
        self.changes = changes
    }

    /// The files of a commit. What `changes` has beside it is an error where a context would take it; nil: it doesn't
    /// matter, as the commit was made of the work tree, or giterminism is loose.
    package static func commit(
        _ files: CommitFiles, in repository: Repository, changes: SeenChanges?
    ) -> ProjectTree {
        ProjectTree(
            tree: files.tree, contents: files, projectPath: repository.projectPath,
            projectDirectory: repository.projectDirectory, workTree: repository.workTree, checkedOut: files.checkedOut,
            mayFilter: files.mayFilter,
            conversions: files.conversions, firstIgnoredFile: repository.firstIgnoredFile,
            changes: { try changes?.all() ?? [] })
    }

    /// The folder of a context from the top of the work tree.
    func contextPath(_ context: String) -> PathBytes {
        let parts = [projectPath, context].filter { !$0.isEmpty }
        return GoPath.formatted(parts.joined(separator: "/").utf8)
    }

    /// Throws when something that the context takes differs from the commit.
    func checkCommitted(_ matcher: () throws -> some PathMatcher) throws {
        let changes = try changes()
        if changes.isEmpty { return }
        let matcher = try matcher()
        let found = changes.filter { $0.isMatched(by: matcher) }
        if !found.isEmpty { throw GitError.uncommitted(found.map { GoPath.text($0.path) }) }
    }
}
