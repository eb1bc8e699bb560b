// The output of `git diff`, split into one section for each file while it arrives.
package import FileTrees

/// What follows one `diff --git` line.
package struct DiffSection: Sendable {
    /// The lines of modes, ids and names, without line feeds.
    package var header: [[UInt8]] = []
    /// Hunks or binary data; empty where only the size was asked for.
    package var body: [UInt8] = []
    package var bodyByteCount = 0

    /// A path as it stands in a header with `core.quotePath=false`.
    ///
    /// - Parameter control: the escape of a control character that C has no letter for; git's is octal.
    package static func quoted(
        _ path: PathBytes, control: (UInt8) -> String = { "\\\($0 >> 6)\($0 >> 3 & 7)\($0 & 7)" }
    ) -> PathBytes {
        let quote = UInt8(ascii: "\"")
        let backslash = UInt8(ascii: "\\")
        let escaped = path.flatMap { byte -> [UInt8] in
            switch byte {
            case quote, backslash: [backslash, byte]
            case 7...13: [backslash, Array("abtnvfr".utf8)[Int(byte) - 7]]
            case ..<0x20, 0x7f: Array(control(byte).utf8)
            default: [byte]
            }
        }
        return escaped.count == path.count ? path : [quote] + escaped + [quote]
    }
}

/// Keeps the sections of the wanted paths. A path that changes between file and link has two.
struct DiffSplitter {
    private static let lineFeed = UInt8(ascii: "\n")
    private static let opening = Array("diff --git ".utf8)
    private static let bodyOpenings = ["@@ ", "Binary files ", "GIT binary patch"].map { Array($0.utf8) }

    private(set) var sections: [PathBytes: [DiffSection]] = [:]
    /// By their `diff --git` lines.
    private let wanted: [[UInt8]: PathBytes]
    private let keepsBodies: Bool
    private var current: (path: PathBytes, section: DiffSection)?
    private var unfinishedLine: [UInt8] = []

    init(wanting paths: [PathBytes], keepsBodies: Bool) {
        let lines = paths.map { path in
            let names = ["a/", "b/"].map { DiffSection.quoted($0.utf8 + path) }
            return (Self.opening + names.joined(separator: [UInt8(ascii: " ")]), path)
        }
        wanted = Dictionary(lines) { first, _ in first }
        self.keepsBodies = keepsBodies
    }

    mutating func take(_ bytes: ArraySlice<UInt8>) {
        var rest = bytes
        while let end = rest.firstIndex(of: Self.lineFeed) {
            if unfinishedLine.isEmpty {
                take(line: rest[...end])
            } else {
                take(line: (unfinishedLine + rest[...end])[...])
                unfinishedLine = []
            }
            rest = rest[(end + 1)...]
        }
        unfinishedLine += rest
    }

    /// After the last bytes.
    mutating func finish() {
        // A submodule may stand where the file stood.
        if let (path, section) = current, section.header.first?.suffix(6).elementsEqual("160000".utf8) != true {
            sections[path, default: []].append(section)
        }
        current = nil
    }

    /// No line of a body begins as a section does: hunks mark each line, and binary data has no blanks.
    private mutating func take(line: ArraySlice<UInt8>) {
        if line.starts(with: Self.opening) {
            finish()
            current = wanted[Array(line.dropLast())].map { ($0, DiffSection()) }
        } else if current?.section.bodyByteCount == 0, !Self.bodyOpenings.contains(where: { line.starts(with: $0) }) {
            current?.section.header.append(Array(line.dropLast()))
        } else {
            current?.section.bodyByteCount += line.count
            if keepsBodies { current?.section.body += line }
        }
    }
}
