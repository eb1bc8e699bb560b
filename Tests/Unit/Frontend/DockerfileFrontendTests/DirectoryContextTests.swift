// A context with Docker's rules: the selected files give what the whole directory would, and their name tells results apart.
import BlobStore
import Fetching
import FileTrees
import Glibc
import GoCompat
import Linux
import Stages
import SystemPackage
import TestSupport
import Testing

@testable import BuildInputs

// Safety: paths are passed to system calls for the length of the call only.

/// A `ContextState` in which some files stand for what git does not have.
private struct DirectoryState {
    private static let directoryModes: [String: mode_t] = ["0": 0o755, "1": 0o700, "2": 0o1777]
    private static let fileModes: [String: mode_t] = ["3": 0o600, "4": 0o4755]

    let state: ContextState

    /// - Parameter isFiltered: writes what BuildKit would be sent, where a directory stays unless it is ignored itself.
    func write(into root: String, isFiltered: Bool) throws {
        let patterns = try IgnorePatterns(isFiltered ? state.ignored : [])
        let kept = state.entries.filter { !patterns.matches($0.key) }
        try ContextState(entries: kept).write(into: root)
        for path in state.entries.keys {
            let parts = path.split(separator: "/").dropLast()
            let last = parts.indices.last { !patterns.matches(parts[...$0].joined(separator: "/")) }
            for end in last.map({ Array(0...$0) }) ?? [] {
                try Kernel.ensureDirectory(root + "/" + parts[...end].joined(separator: "/"), mode: 0o755)
            }
        }
        for case (let path, .file(let text, _)) in kept {
            if Self.directoryModes[text] != nil {
                try #require(unsafe unlink(root + "/" + path) == 0 && mkdir(root + "/" + path, 0o700) == 0)
            }
            guard let mode = Self.directoryModes[text] ?? Self.fileModes[text] else { continue }
            try #require(unsafe chmod(root + "/" + path, mode) == 0)
        }
    }
}

@Suite(.tags(.io), .enabled(if: geteuid() == 0, "needs root")) struct `A directory context` {
    private let scratch: Scratch

    init() throws { scratch = try Scratch() }

    private func open(_ state: ContextState, as name: String = "context") throws -> DirectoryContext {
        let root = scratch.path + "/" + name
        try DirectoryState(state: state).write(into: root, isFiltered: false)
        return DirectoryContext(
            DirectorySpec(FilePath(root), ignore: try IgnorePatterns(state.ignored)), hasher: TreeHasher())
    }

    @Test(.tags(.slow)) func `has another name whenever the copied files differ`() {
        let property = SelectionProperty(
            scratch: scratch.path,
            open: { state in
                let context = try open(state)
                return { try Self.select($0, in: context) }
            }, writeWhole: { try DirectoryState(state: $0).write(into: $1, isFiltered: true) },
            openElsewhere: { state in
                let context = try open(state, as: "other")
                try #require(unsafe chmod(scratch.path + "/other", 0o700) == 0)
                return context.name(of:)
            })
        SelectionProperty.check(seedCount: 60) { try $0(property) }
    }

    private static func select(_ patterns: [String], in context: DirectoryContext) throws -> SelectionProperty.Selected
    {
        let (files, folders) = try context.shipped(patterns)
        return SelectionProperty.Selected(
            name: try context.name(of: patterns),
            shipped: ShippedContext(key: .sources(patterns), entries: files.map(\.entry), folders: folders),
            write: { try context.snapshot(patterns).tree.write(into: $0) })
    }

    @Test func `keeps a directory whose files are all ignored`() throws {
        let context = try open(
            ContextState(entries: ["log/a": .file("a"), "tmp/a": .file("a")], ignored: ["log/*", "tmp"]))
        try context.snapshot(["."]).tree.write(into: FilePath(scratch.path + "/part"))
        #expect(try Use.listing(of: scratch.path + "/part") == ["log directory \(0o755)"])
    }

    @Test func `keeps its name when what the sources do not take changes`() throws {
        let names = try ["0", "5", "6"].map { text in
            let context = try open(
                ContextState(entries: ["a.json": .file("a"), "src/b": .file(text), "z": .file(text)]))
            return try ["*.json", "a.json"].map { try context.name(of: [$0]) }
        }
        #expect(Set(names).count == 1)
    }

    @Test func `refuses a device only where it is taken`() throws {
        let context = try open(ContextState(entries: ["a": .file("a")]))
        try #require(unsafe mknod(scratch.path + "/context/null", S_IFCHR | 0o600, 0) == 0)
        #expect(try context.shipped(["a"]).files.count == 1)
        #expect(throws: FileTreeError.specialFile(path: scratch.path + "/context/null", kind: "character device")) {
            try context.name(of: ["."])
        }
    }
}
