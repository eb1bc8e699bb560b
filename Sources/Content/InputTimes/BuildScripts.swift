// Finds the makefiles and scripts among a step's inputs that its command may run (Dockerfiles.md#file-times).
import GoCompat
package import Layers
import Mirroring

/// These files need a comparison of their own, because make compares only the times of the files that a rule lists. It
/// sees no change of the rule's text, of a variable in it, or of a header that nobody listed.
///
/// A script counts if the command or another script that counts has its file name. All makefiles count if one of those
/// says `make`.
package struct BuildScripts {
    private typealias Word = ArraySlice<UInt8>

    private struct Makefile {
        let directory: [UInt8]
        var tracksHeaders = false

        var depth: Int { directory.split(separator: GoPath.slash).count }
    }

    /// The rest of a larger file is data, such as the archive in an installer.
    private static let bytesMax: Int64 = 8 << 20
    private static let makePrograms = words("make gmake MAKE")
    private static let makefileStems = words("Makefile makefile GNUmakefile Kbuild")
    private static let makefileEndings = words("mk mak make")
    private static let scriptEndings = words("sh bash py pl rb js")
    private static let headerEndings = words("h hh hpp hxx h++ inc inl ipp tcc cuh")
    /// A compiler's options that write dependency files.
    private static let dependencyOptions = words("-MD -MMD -MM")

    /// Those of the step's variables whose names a script has.
    package private(set) var variables: Set<String> = []
    /// Of the scripts, and of the headers that make may not know.
    package private(set) var hash: UInt64 = 0
    private let wanted: Set<Word>
    /// Files that may be scripts and that nothing has named yet. The key is the last word of the file name, since a text may
    /// quote or escape the characters between its words.
    private var unnamed: [Word: [InputTree.Entry]] = [:]
    private var unusedMakefiles: [InputTree.Entry] = []
    private var unread: [InputTree.Entry] = []
    private var makefiles: [Makefile] = []

    /// - Parameter open: gives nil unless the entry is a regular file.
    package init(
        in tree: InputTree, command: String, variables: Set<String>, open: (InputTree.Entry) throws -> OpenFile?
    ) throws {
        wanted = Set(variables.map { Array($0.utf8)[...] })
        for entry in tree.entries where entry.file.kind == .file {
            let name = GoPath.name(of: entry.file.path)
            if Self.isMakefile(name) {
                unusedMakefiles.append(entry)
            } else if case let ending = Self.ending(of: name), ending.isEmpty || Self.scriptEndings.contains(ending) {
                unnamed[Self.key(of: name.split(whereSeparator: Self.endsWord).last ?? name), default: []].append(entry)
            }
        }
        let tracksAllHeaders = scan(Array(command.utf8))
        let buffer = FileBuffer()
        while let entry = unread.popLast() {
            if let file = try open(entry) { try read(file, of: entry, with: buffer) }
        }
        if !tracksAllHeaders { addUntrackedHeaders(of: tree) }
    }

    private mutating func read(_ file: OpenFile, of entry: InputTree.Entry, with buffer: FileBuffer) throws {
        let name = GoPath.name(of: entry.file.path)
        var text: [UInt8] = []
        _ = try buffer.read(file, atMost: 2, into: &text)
        guard Self.isMakefile(name) || !Self.ending(of: name).isEmpty || text.elementsEqual("#!".utf8) else { return }
        while try buffer.read(file, atMost: Self.bytesMax - Int64(text.count), into: &text) > 0 {}
        hash &+= entry.hash
        let tracksHeaders = scan(text)
        if Self.isMakefile(name) {
            makefiles.append(Makefile(directory: GoPath.parent(of: entry.file.path), tracksHeaders: tracksHeaders))
        }
    }

    /// Notes the scripts and variables that the text names. True if it has an option for dependency files.
    private mutating func scan(_ text: [UInt8]) -> Bool {
        var tracksHeaders = false
        for word in text.split(whereSeparator: Self.endsWord) {
            let key = Self.key(of: word)
            unread += unnamed.removeValue(forKey: key) ?? []
            if Self.makePrograms.contains(key) {
                unread += unusedMakefiles
                unusedMakefiles = []
            }
            tracksHeaders = tracksHeaders || Self.dependencyOptions.contains(word)
            for name in word.split(whereSeparator: Self.isInFileName) where wanted.contains(name) {
                variables.insert(String(decoding: name, as: UTF8.self))
            }
        }
        return tracksHeaders
    }

    /// An option in the topmost makefiles covers all headers. In any other, such as a vendored one, it covers that directory.
    private mutating func addUntrackedHeaders(of tree: InputTree) {
        let top = makefiles.map(\.depth).min()
        let tracked = Set(makefiles.filter(\.tracksHeaders).map(\.directory))
        guard makefiles.contains(where: { $0.depth == top && !tracked.contains($0.directory) }) else { return }
        for entry in tree.entries where Self.headerEndings.contains(Self.ending(of: GoPath.name(of: entry.file.path))) {
            if !entry.file.path.ancestry.contains(where: tracked.contains) { hash &+= entry.hash }
        }
    }

    private static func isMakefile(_ name: Word) -> Bool {
        makefileStems.contains(name.prefix { $0 != UInt8(ascii: ".") }) || makefileEndings.contains(ending(of: name))
    }

    private static func ending(of name: Word) -> Word {
        name.lastIndex(of: UInt8(ascii: ".")).map { name[($0 + 1)...] } ?? []
    }

    /// A dash in front may be the shell's, as in `${TOOL:-make}`.
    private static func key(of word: Word) -> Word { word.drop { $0 == UInt8(ascii: "-") } }

    private static func endsWord(_ byte: UInt8) -> Bool { !isInName(byte) && !isInFileName(byte) }

    private static func isInName(_ byte: UInt8) -> Bool {
        switch Unicode.Scalar(byte) {
        case "a"..."z", "A"..."Z", "0"..."9", "_": true
        default: false
        }
    }

    /// The bytes that a file's name may have, and a variable's may not.
    private static func isInFileName(_ byte: UInt8) -> Bool {
        byte == UInt8(ascii: ".") || byte == UInt8(ascii: "-") || byte >= 0x80
    }

    private static func words(_ text: String) -> Set<Word> { Set(Array(text.utf8).split(separator: UInt8(ascii: " "))) }
}
