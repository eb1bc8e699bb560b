// What the files of a context add to the hash of an input record (Digests.md#input-records).
import Digests
import FileTrees
import Git
import GoCompat
package import Stages

extension ContextTree {
    /// Paths in the context, kinds and contents of what the patterns take. Nothing of git is read but trees and links.
    package func addFiles(_ patterns: [String], to hasher: inout InputHasher) throws {
        for pattern in patterns where try !add(literal: pattern, to: &hasher) {
            let selection = try files(below: [], matching: ContextSelection([pattern], in: self))
            if selection.committed.isEmpty, selection.added.isEmpty {
                hasher.add("nothing")
                continue
            }
            let conversions = try tree.conversions(scope)
            hasher.add("files")
            hasher.add(selection.committed.count)
            for file in selection.committed {
                hasher.add(bytes: GoPath.relative(file.path, to: scope))
                hasher.add(file.kind.rawValue)
                hasher.add(bytes: (conversions.id(of: file.id, at: file.path) ?? file.id).bytes)
            }
            hasher.add(selection.added.count)
            guard let added, !selection.added.isEmpty else { continue }
            for (file, content) in zip(selection.added, try added.contents(of: selection.added)) {
                hasher.add(bytes: file.path)
                hasher.add(file.kind.rawValue)
                hasher.add(content.digest?.blob)
            }
        }
    }

    /// A path without wildcards, links or added files on its way is one entry of the tree, and a directory is not listed
    /// unless something in it is ignored or converted. False for any other pattern.
    private func add(literal pattern: String, to hasher: inout InputHasher) throws -> Bool {
        let relative = pattern == "." ? [] : PathBytes(pattern.utf8)
        // --parents has the pivot `/./`, and trims white space, that of Unicode too.
        let isTrimmed = (0x21..<0x80).contains(relative.first ?? 0x21) && (0x21..<0x80).contains(relative.last ?? 0x21)
        guard !GoGlob.isPattern(pattern), relative.isEmpty || GoPath.isClean(relative), isTrimmed,
            added?.paths.contains(where: { Self.overlap($0, relative) }) != true
        else { return false }
        let path = fromTop(relative)
        guard let found = try tree.tree.lookUp(path) else { return false }
        guard case .found(let node) = found else {
            hasher.add("nothing")
            return true
        }
        guard node.kind != .link else { return false }
        // The attributes of a submodule that is taken whole decide what its files become.
        try tree.tree.openSubmodules(scope: path, matcher: BasePath(scope, ignore))
        let conversions = try tree.conversions(scope)
        guard let id = try tree.tree.filteredID(at: path, { filtering($0, $1, conversions) }) else {
            hasher.add("nothing")
            return true
        }
        hasher.add("entry")
        hasher.add(node.kind.rawValue)
        hasher.add(bytes: id.bytes)
        return true
    }

    private func filtering(
        _ path: PathBytes, _ node: FileTree.Node, _ conversions: CheckoutConversions
    ) -> FileTree.Filtering {
        if node.kind.hasContent {
            guard ignoreDepth.isEmpty || ignore.isMatched(GoPath.relative(path, to: scope)) else { return .drop }
            return conversions.id(of: node.id, at: path).map { .replace($0) } ?? .keep
        }
        if !ignoreDepth.isEmpty {
            let relative = GoPath.relative(path, to: scope)
            guard ignore.isMatched(relative) else { return ignore.shouldGoThrough(relative) ? .enter : .drop }
            if ignoreDepth.mayDiffer(inside: relative) { return .enter }
        }
        return conversions.hasAny(below: path) ? .enter : .keep
    }

    private static func overlap(_ first: PathBytes, _ second: PathBytes) -> Bool {
        first == second || GoPath.isStrictlyInside(first, base: second) || GoPath.isStrictlyInside(second, base: first)
    }
}
