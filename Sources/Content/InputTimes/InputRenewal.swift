// Finds the unchanged inputs that must count as new (Dockerfiles.md#file-times).
import GoCompat
import Linux

/// No file time shows that a source was added or removed. The renewal collects such changes, and those of the sources
/// of generated files, and marks the inputs around them as new.
struct InputRenewal {
    /// Sources of files that projects generate and then check in or ship: autotools, parsers, protobuf, Cython, Texinfo.
    private static let generators = "ac am gperf l ll m4 proto pyx rl texi y yy".split(separator: " ").map {
        Array(".\($0)".utf8)
    }

    private let tree: InputTree
    /// Directories that are new with everything below them.
    private var trees: Set<[UInt8]> = []
    /// Directories that have a further entry.
    private var parents: Set<[UInt8]> = []

    init(in tree: InputTree) { self.tree = tree }

    mutating func noteAdded(_ file: InputFile) {
        parents.insert(GoPath.parent(of: file.path))
        noteChanged(file)
    }

    /// What is generated from the file must not look older than in a clean build, where the generator may be missing.
    mutating func noteChanged(_ file: InputFile) {
        guard let ending = Self.generators.first(where: { file.path.suffix($0.count).elementsEqual($0) }) else {
            return
        }
        trees.insert(ending.elementsEqual(".m4".utf8) ? [] : GoPath.parent(of: file.path))
    }

    /// A program would keep the removed source's object, so the nearest directory that remains is renewed.
    mutating func noteRemoved(_ path: [UInt8]) {
        trees.insert(path.ancestry.first { tree.index(of: $0) != nil } ?? [])
    }

    /// - Parameter times: by entry of the tree; nil for a new input.
    func apply(to times: inout [FileTime?]) {
        for (index, entry) in tree.entries.enumerated() where isNew(entry.file.path) { times[index] = nil }
        for index in parents.compactMap(tree.index(of:)) { times[index] = nil }
        Self.keepOrder(of: tree, in: &times)
    }

    private func isNew(_ path: [UInt8]) -> Bool { !trees.isEmpty && path.ancestry.contains(where: trees.contains) }

    /// A lower layer may hold outputs. A file that is later than a new one there must stay later, so it is new too.
    private static func keepOrder(of tree: InputTree, in times: inout [FileTime?]) {
        var earliest: [Int: FileTime] = [:]
        for (entry, time) in zip(tree.entries, times) where time == nil && entry.file.kind == .file {
            earliest[entry.level] = min(earliest[entry.level] ?? entry.file.modified, entry.file.modified)
        }
        var floors: [Int: FileTime?] = [:]
        for (index, entry) in tree.entries.enumerated() where times[index] != nil {
            let floor = floors[entry.level] ?? earliest.filter { $0.key < entry.level }.values.min()
            floors[entry.level] = .some(floor)
            if let floor, entry.file.modified > floor { times[index] = nil }
        }
    }
}
