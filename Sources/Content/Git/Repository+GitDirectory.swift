// The `.git` directory of a shallow clone of one commit, the same bytes each time that one git makes it.
package import FileTrees
import Linux
package import SystemPackage

extension Repository {
    package struct Reference: Sendable, Equatable {
        /// Begins with `refs/`.
        package let name: String
        /// Of the commit, or of an annotated tag.
        package let id: ObjectID
    }

    /// The branches and tags that name `head`.
    package func referencesToHead() throws -> [Reference] {
        let arguments = [
            "for-each-ref", "--format=%(objectname) %(refname)", "--points-at=\(head)", "refs/heads", "refs/tags",
        ]
        return try git.run(arguments, in: workTree).split(separator: UInt8(ascii: "\n")).compactMap { line in
            let id = line.prefix { $0 != UInt8(ascii: " ") }
            let name = String(decoding: line.dropFirst(id.count + 1), as: UTF8.self)
            return ObjectID(hex: id).map { Reference(name: name, id: $0) }
        }
    }

    /// Writes `directory/.git`, with `head` as a detached HEAD and without its parents. It has no times, hooks, logs or
    /// credentials.
    package func writeGitDirectory(into directory: FilePath, references: [Reference], origin: RemoteURL) throws {
        let scratch = try ScratchDirectory(for: git.owner)
        defer { scratch.remove() }
        let gitDirectory = scratch.path.appending(".git")
        let format = "--object-format=" + (head.byteCount == 20 ? "sha1" : "sha256")
        let clone = git.setting(["GIT_DIR=\(gitDirectory)", "GIT_WORK_TREE=\(scratch.path)"])
        func run(_ arguments: [String], input: [UInt8] = []) throws {
            let settings = [
                "core.logAllRefUpdates=false", "core.splitIndex=false", "core.untrackedCache=false", "index.version=2",
            ]
            _ = try clone.run(
                settings.flatMap { ["-c", $0] } + arguments, in: scratch.path, input: input,
                variables: [GitProgram.alternateObjects(of: commonDirectory)])
        }
        _ = try clone.run(["init", "--quiet", "--template=", format], in: scratch.path)
        let listed = try git.run(
            ["rev-list", "--objects", "--no-walk", head.hex] + references.map(\.id.hex) + ["--"], in: workTree)
        let pack = ["pack-objects", "--quiet", "--threads=1", "--no-reuse-object", ".git/objects/pack/pack"]
        try run(pack, input: listed)
        try run(["read-tree", head.hex])
        try run(["update-ref", "--no-deref", "HEAD", head.hex])
        // Git knows a repository by its `refs` directory, and a context has no empty ones.
        for reference in references.isEmpty ? [Reference(name: "refs/checkout", id: head)] : references {
            try run(["update-ref", reference.name, reference.id.hex])
        }
        try run(["config", "remote.origin.url", origin.publicText])
        try run(["config", "remote.origin.fetch", "+refs/heads/*:refs/remotes/origin/*"])

        let made = AddedFiles(project: scratch.path, context: "", paths: [".git"])
        let files = try made.files()
        try Materialiser.write(files, of: made, into: directory, times: files.map { _ in 0 })
        guard try !commit(head).parents.isEmpty else { return }
        try Kernel.writeFile(FileName(directory.appending(".git/shallow").string), Array("\(head)\n".utf8), mode: 0o644)
    }
}
