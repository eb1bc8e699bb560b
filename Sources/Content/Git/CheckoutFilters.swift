// Files as git writes them into a work tree, where that is not what the commit holds: git-lfs, git-crypt, `ident`.
import FileTrees
import GoCompat
import Linux
import Synchronization
import SystemPackage

extension TreeFile {
    fileprivate static let filteredSource = -1

    /// True for a file whose bytes a filter makes: `id` is then no name that git knows, and says nothing to other hosts.
    package var isFiltered: Bool { source == Self.filteredSource }
}

/// The attributes that count are the commit's; the commands of filters are those that git's configuration names here.
final class CheckoutFilters: Sendable {
    /// Files that are on the disk at once while they are read: git-lfs is for large ones.
    private static let filesAtOnce = 64

    private let tree: FileTree
    /// By `TreeFile.source`.
    private let readers: [ObjectReader]
    private let warn: @Sendable (String) -> Void
    private let state = Mutex(State())

    private struct State {
        /// By folder; nil where it has none.
        var attributes: [PathBytes: AttributesFile?] = [:]
        /// What a checkout does to a file, by its path; nil where it does nothing.
        var conversions: [PathBytes: String?] = [:]
        /// By the names given here.
        var originals: [ObjectID: TreeFile] = [:]
        /// By `TreeFile.source`.
        var drivers: [Int: FilterDrivers] = [:]
        var isWarned = false
    }

    private struct AttributesFile {
        let file: TreeFile
        /// False where no line of it can change the bytes of a file.
        let isConverting: Bool
    }

    init(_ tree: FileTree, _ readers: [ObjectReader], warn: @escaping @Sendable (String) -> Void) {
        (self.tree, self.readers, self.warn) = (tree, readers, warn)
    }

    /// `files` in their order; those that a checkout would change are filtered ones.
    func checkedOut(_ files: [TreeFile]) throws -> [TreeFile] {
        try state.withLock { state in
            let attributes = try attributes(above: files, &state)
            guard attributes.contains(where: \.isConverting) else { return files }
            let unknown = files.filter { $0.kind != .link && state.conversions[$0.path] == nil }
            for (source, files) in Dictionary(grouping: unknown, by: \.source) {
                try convert(files, of: source, attributes.map(\.file).filter { $0.source == source }, &state)
            }
            return files.map { file in
                guard let conversion = state.conversions[file.path] ?? nil else { return file }
                let name = ContentDigest(of: Array("\(file.id) \(conversion)\0".utf8) + file.path)
                guard let id = ObjectID(name.hex) else { return file }
                state.originals[id] = file
                return TreeFile(path: file.path, kind: file.kind, id: id, source: TreeFile.filteredSource)
            }
        }
    }

    func mayFilter(_ files: [TreeFile]) throws -> Bool {
        try state.withLock { try attributes(above: files, &$0).contains(where: \.isConverting) }
    }

    // MARK: Attributes

    /// The `.gitattributes` of all folders on the way to `files`.
    private func attributes(above files: [TreeFile], _ state: inout State) throws -> [AttributesFile] {
        var seen: Set<PathBytes> = []
        var found: [AttributesFile] = []
        for file in files {
            var folder = file.path
            while !folder.isEmpty {
                folder = PathBytes(folder[..<(folder.lastIndex(of: slash) ?? 0)])
                guard seen.insert(folder).inserted else { break }
                if let attributes = try attributes(in: folder, &state) { found.append(attributes) }
            }
        }
        return found
    }

    private func attributes(in folder: PathBytes, _ state: inout State) throws -> AttributesFile? {
        if let known = state.attributes[folder] { return known }
        let path = (folder.isEmpty ? [] : folder + [slash]) + Array(".gitattributes".utf8)
        var found: AttributesFile?
        if let node = try tree.node(at: path), node.kind.hasContent, node.kind != .link {
            let text = String(decoding: try readers[node.source].blob(node.id), as: UTF8.self)
            found = AttributesFile(
                file: TreeFile(path: path, kind: .file, id: node.id, source: node.source),
                isConverting: ["filter", "ident", "encoding", "crlf"].contains(where: text.contains))
        }
        state.attributes[folder] = .some(found)
        return found
    }

    /// Finds out what a checkout does to `files`.
    private func convert(
        _ files: [TreeFile], of source: Int, _ attributes: [TreeFile], _ state: inout State
    ) throws {
        let checkout = try Checkout(readers[source], below: folder(of: source))
        defer { checkout.remove() }
        let drivers = try state.drivers[source] ?? FilterDrivers(checkout.git, in: checkout.repository)
        state.drivers[source] = drivers
        try checkout.add(attributes)
        for (file, attributes) in zip(files, try checkout.attributes(of: files)) {
            state.conversions[file.path] = .some(drivers.conversion(attributes))
            guard attributes.filter == "lfs", !drivers.isKnown("lfs"), !state.isWarned else { continue }
            state.isWarned = true
            warn(
                "\(GoPath.text(file.path)) is stored in git-lfs, which is not set up here: images get the pointer "
                    + "file instead. Install git-lfs and run `git lfs install`.")
        }
    }

    /// A submodule's place in the work tree, with a slash; empty for the repository itself.
    private func folder(of source: Int) -> PathBytes {
        let (top, own) = (readers[0].repository.string.utf8, readers[source].repository.string.utf8)
        return source == 0 ? [] : PathBytes(own.dropFirst(top.count + 1)) + [slash]
    }

    // MARK: Contents

    /// Gives filtered files to `sink`, the first as `firstIndex`.
    func read(_ files: ArraySlice<TreeFile>, firstIndex: Int, into sink: inout some FileSink) throws {
        let originals = try state.withLock { state in
            try files.map { file in
                guard let original = state.originals[file.id] else {
                    throw FileTreeError.changedWhileRead(path: GoPath.text(file.path))
                }
                return original
            }
        }
        var start = 0
        while start < originals.count {
            let source = originals[start].source
            let sameSource = originals[start...].prefix(Self.filesAtOnce).prefix { $0.source == source }
            let checkout = try Checkout(readers[source], below: folder(of: source))
            defer { checkout.remove() }
            let found = try state.withLock { try attributes(above: Array(sameSource), &$0) }
            try checkout.add(found.map(\.file).filter { $0.source == source })
            try checkout.write(Array(sameSource))
            for (index, file) in zip(sameSource.indices, sameSource) {
                try checkout.read(file, index: firstIndex + index, into: &sink)
            }
            start = sameSource.endIndex
        }
    }
}

private let slash = UInt8(ascii: "/")

/// The commands that git's configuration has for filters.
private struct FilterDrivers: Sendable {
    /// By the filter's name, as the configuration has them.
    private var commands: [String: String] = [:]
    /// git-lfs leaves pointers as they are where this is set.
    private let isSkipping: Bool

    init(_ git: GitProgram, in repository: FilePath) throws {
        isSkipping = git.hasVariable("GIT_LFS_SKIP_SMUDGE")
        let arguments = ["config", "--null", "--get-regexp", #"^filter\..*\.(smudge|process)$"#]
        let answer = try git.ask(arguments, in: repository)
        guard answer.status == .exited(0) || answer.status == .exited(1) else {
            throw git.failure(arguments, answer, in: repository)
        }
        for entry in answer.output.split(separator: 0) {
            let parts = String(decoding: entry, as: UTF8.self).split(separator: "\n", maxSplits: 1)
            guard let key = parts.first, let end = key.lastIndex(of: "."), parts.count == 2 else { continue }
            commands[String(key[..<end].dropFirst("filter.".count)), default: ""] += " \(key[end...])=\(parts[1])"
        }
    }

    func isKnown(_ filter: String) -> Bool { commands[filter] != nil }

    /// Nil where a checkout leaves a file as it is.
    func conversion(_ attributes: Checkout.Attributes) -> String? {
        var steps: [String] = []
        if let commands = commands[attributes.filter] {
            steps.append("filter \(attributes.filter)\(commands)\(isSkipping ? " skipped" : "")")
        }
        if attributes.ident == "set" { steps.append("ident") }
        if attributes.lineEnd == "crlf" { steps.append("crlf") }
        if !["unspecified", "unset", "set"].contains(attributes.encoding) { steps.append(attributes.encoding) }
        return steps.isEmpty ? nil : steps.joined(separator: ", ")
    }
}

/// An index and a work tree of our own, in which git does to a few files what a checkout does.
private struct Checkout {
    /// gitattributes(5); `unspecified`, `unset`, `set`, or a value.
    struct Attributes {
        var filter = "", ident = "", lineEnd = "", encoding = ""
    }

    private static let names = ["filter", "ident", "eol", "working-tree-encoding"]

    let git: GitProgram
    let repository: FilePath
    private let folder: PathBytes
    private let scratch: ScratchFolder
    private let variables: [String]

    init(_ reader: ObjectReader, below folder: PathBytes) throws {
        (git, repository, self.folder) = (reader.git, reader.repository, folder)
        scratch = try ScratchFolder(for: git.owner)
        try scratch.makeFolder("files")
        variables = [
            "GIT_INDEX_FILE=\(scratch.path.appending("index"))", "GIT_WORK_TREE=\(scratch.path.appending("files"))",
        ]
    }

    func remove() { scratch.remove() }

    private func path(of file: TreeFile) -> PathBytes { PathBytes(file.path.dropFirst(folder.count)) }

    /// Adds files to the index.
    func add(_ files: [TreeFile]) throws {
        let entries = files.flatMap { file -> [UInt8] in
            Array("\(file.kind == .executable ? "100755" : "100644") \(file.id)\t".utf8) + path(of: file) + [0]
        }
        _ = try git.run(["update-index", "-z", "--index-info"], in: repository, input: entries, variables: variables)
    }

    private func list(_ files: [TreeFile]) -> [UInt8] { files.flatMap { path(of: $0) + [0] } }

    func attributes(of files: [TreeFile]) throws -> [Attributes] {
        let arguments = ["check-attr", "-z", "--cached", "--stdin"] + Self.names
        let output = try git.run(arguments, in: repository, input: list(files), variables: variables)
        // Path, name and value of each attribute.
        let fields = output.split(separator: 0, omittingEmptySubsequences: false).dropLast()
        guard fields.count == files.count * Self.names.count * 3 else {
            throw GitError.unexpectedOutput(command: "check-attr", "\(fields.count) fields")
        }
        let values = stride(from: 2, to: fields.count, by: 3).map { String(decoding: fields[$0], as: UTF8.self) }
        return stride(from: 0, to: values.count, by: Self.names.count).map { start in
            Attributes(
                filter: values[start], ident: values[start + 1], lineEnd: values[start + 2], encoding: values[start + 3]
            )
        }
    }

    /// Writes files as a checkout does.
    func write(_ files: [TreeFile]) throws {
        try add(files)
        _ = try git.run(
            ["checkout-index", "-z", "--force", "--stdin"], in: repository, input: list(files), variables: variables)
    }

    func read(_ file: TreeFile, index: Int, into sink: inout some FileSink) throws {
        let disk = try DiskFolder(scratch.path.appending("files"))
        try disk.read(path(of: file), isLink: false, index: index, into: &sink)
    }
}
