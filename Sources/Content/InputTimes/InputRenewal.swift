// Finds the unchanged inputs that must count as new, because no file time shows what changed (Dockerfiles.md#file-times).
import GoCompat
import Linux

struct InputRenewal {
    private static let programs = ["", "usr/", "usr/local/"].flatMap { prefix in
        ["bin", "sbin", "lib", "lib64", "libexec"].map { Array((prefix + $0).utf8) }
    }

    /// Sources of files that projects generate and then check in or ship: autotools, parsers, protobuf, Cython, Texinfo.
    private static let generators = "ac am gperf l ll m4 proto pyx rl texi y yy".split(separator: " ").map {
        Array(".\($0)".utf8)
    }

    private let tree: InputTree
    private(set) var isAllNew = false
    /// Directories that are new with everything below them.
    private var trees: Set<[UInt8]> = []
    /// Directories that have a further entry.
    private var parents: Set<[UInt8]> = []

    init(in tree: InputTree) { self.tree = tree }

    mutating func renewAll() { isAllNew = true }

    /// - Parameter isFirstRun: the record has no earlier version of the step, so its tools are not new ones.
    mutating func noteAdded(_ file: InputFile, isFirstRun: Bool) {
        parents.insert(GoPath.parent(of: file.path))
        if !isFirstRun, affectsAll(file.path) { renewAll() }
        noteGenerator(file)
    }

    mutating func noteChanged(_ file: InputFile, wasLink: Bool) {
        // Tools follow a link, and its new target may be an old file.
        if wasLink || file.kind == .symbolicLink || affectsAll(file.path) { renewAll() }
        noteGenerator(file)
    }

    /// A program would keep the removed source's object, so the nearest directory that remains is renewed.
    mutating func noteRemoved(_ path: [UInt8]) {
        if tree.scripts.hidesChange(of: path) { renewAll() }
        trees.insert(Self.ancestry(of: path).first { tree.index(of: $0) != nil } ?? [])
    }

    /// - Parameter times: by entry of the tree; nil for a new input.
    func apply(to times: inout [FileTime?]) {
        for (index, entry) in tree.entries.enumerated() where isNew(entry.file.path) { times[index] = nil }
        for index in parents.compactMap(tree.index(of:)) { times[index] = nil }
        Self.keepOrder(of: tree, in: &times)
    }

    private func isNew(_ path: [UInt8]) -> Bool {
        isAllNew || !trees.isEmpty && Self.ancestry(of: path).contains(where: trees.contains)
    }

    /// No tool compares the time of the compiler.
    private func affectsAll(_ path: [UInt8]) -> Bool {
        Self.programs.contains(where: path.isWithin) || tree.scripts.hidesChange(of: path)
    }

    /// What is generated from the file must not look older than in a clean build, where the generator may be missing.
    private mutating func noteGenerator(_ file: InputFile) {
        guard let ending = Self.generators.first(where: { file.path.suffix($0.count).elementsEqual($0) }) else {
            return
        }
        trees.insert(ending.elementsEqual(".m4".utf8) ? [] : GoPath.parent(of: file.path))
    }

    private static func ancestry(of path: [UInt8]) -> some Sequence<[UInt8]> {
        sequence(first: path) { $0.isEmpty ? nil : GoPath.parent(of: $0) }
    }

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
