// What the makefiles and scripts among a step's inputs say about how its outputs are made (Dockerfiles.md#file-times).
import GoCompat
package import Layers
import Linux
import Mirroring

/// make compares the times of the files that a rule lists. It sees no change of the rule's text, of a variable in it, or of a
/// header that nobody listed.
package struct BuildScripts: Sendable {
    private enum Kind {
        case makefile
        /// Its tool finds the headers that each source includes.
        case project
        case script
    }

    /// The rest of a larger file is data, such as the archive in an installer.
    private static let bytesMax: Int64 = 8 << 20
    private static let makefiles = words("Makefile makefile GNUmakefile Kbuild")
    private static let makefileEndings = words("mk mak make")
    private static let projects = words("CMakeLists.txt meson.build Makefile.am build.ninja")
    private static let shellEndings = words("sh bash")
    private static let programEndings = words("py pl rb js")
    private static let headerEndings = words("h hh hpp hxx h++ inc inl ipp tcc cuh")
    /// A compiler's options that write dependency files, without their dash.
    private static let dependencyOptions = words("MD MMD MM")

    /// Those of the step's variables whose names a script has.
    package private(set) var variables: Set<String> = []
    /// Paths of the scripts that only the command tells from other files.
    private var named: Set<[UInt8]> = []
    private var hasMakefile = false
    private var tracksHeaders = false

    package init() {}

    /// - Parameters:
    ///   - files: the last components of the paths in the command.
    ///   - roots: the directories that may hold an entry's file, the topmost first.
    package init(
        in tree: InputTree, files: Set<String>, variables: Set<String>, roots: (InputTree.Entry) throws -> [Directory]
    ) throws {
        let (files, buffer) = (Set(files.map { Array($0.utf8)[...] }), FileBuffer())
        let wanted = Self.dependencyOptions.union(variables.map { Array($0.utf8)[...] })
        for entry in tree.entries where entry.file.kind == .file {
            let name = Self.name(of: entry.file.path)
            let kind = Self.kind(of: name)
            if kind == .project { tracksHeaders = true }
            if kind == .makefile { hasMakefile = true }
            guard kind != nil || files.contains(name), let file = try Self.open(entry, in: roots(entry)) else {
                continue
            }
            var text: [UInt8] = []
            _ = try buffer.read(file, atMost: 2, into: &text)
            if kind == nil {
                guard text.elementsEqual("#!".utf8) || Self.programEndings.contains(Self.ending(of: name)) else {
                    continue
                }
                named.insert(entry.file.path)
            }
            while try buffer.read(file, atMost: Self.bytesMax - Int64(text.count), into: &text) > 0 {}
            for word in text.split(whereSeparator: Self.endsWord) where wanted.contains(word) {
                if Self.dependencyOptions.contains(word),
                    text.dropFirst(max(word.startIndex - 1, 0)).first == UInt8(ascii: "-")
                {
                    tracksHeaders = true
                } else {
                    self.variables.insert(String(decoding: word, as: UTF8.self))
                }
            }
        }
    }

    /// Whether the tool may keep outputs that depend on the file at `path`, although that file has changed.
    func hidesChange(of path: [UInt8]) -> Bool {
        let name = Self.name(of: path)
        let kind = Self.kind(of: name)
        return kind == .makefile || kind == .script || named.contains(path)
            || hasMakefile && !tracksHeaders && Self.headerEndings.contains(Self.ending(of: name))
    }

    private static func kind(of name: ArraySlice<UInt8>) -> Kind? {
        if projects.contains(name) { return .project }
        let ending = ending(of: name)
        if makefiles.contains(name.prefix { $0 != UInt8(ascii: ".") }) || makefileEndings.contains(ending) {
            return .makefile
        }
        return shellEndings.contains(ending) ? .script : nil
    }

    private static func open(_ entry: InputTree.Entry, in roots: [Directory]) throws -> OpenFile? {
        for root in roots {
            guard let (parent, name, status) = try EntryFinder(in: root).find(entry.pathInSource) else { continue }
            return status.kind == .regular ? try parent.openFile(name) : nil
        }
        return nil
    }

    private static func name(of path: [UInt8]) -> ArraySlice<UInt8> {
        path[((path.lastIndex(of: GoPath.slash) ?? -1) + 1)...]
    }

    private static func ending(of name: ArraySlice<UInt8>) -> ArraySlice<UInt8> {
        name.lastIndex(of: UInt8(ascii: ".")).map { name[($0 + 1)...] } ?? []
    }

    private static func endsWord(_ byte: UInt8) -> Bool {
        switch Unicode.Scalar(byte) {
        case "a"..."z", "A"..."Z", "0"..."9", "_": false
        default: true
        }
    }

    private static func words(_ text: String) -> Set<ArraySlice<UInt8>> {
        Set(Array(text.utf8).split(separator: UInt8(ascii: " ")))
    }
}
