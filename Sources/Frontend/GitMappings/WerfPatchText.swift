// A mapping's diff as werf rewrites it before it hashes or measures it (werf's pkg/true_git/diff_parser.go).
import FileTrees
import Git
import GoCompat

struct WerfPatchText {
    /// Digits of an object id that are kept.
    private static let idDigits = 8

    /// Without the bodies of sections that were only measured.
    private(set) var bytes: [UInt8] = []
    private(set) var byteCount = 0
    private let add: PathBytes
    private let fileName: PathBytes?
    /// What paths become relative to.
    private let scope: PathBytes

    /// - Parameter fileName: the last part of `to`, where `add` is a file.
    init(add: PathBytes, fileName: PathBytes?) {
        self.add = add
        self.fileName = fileName
        scope = fileName == nil ? add : GoPath.parent(of: add)
    }

    mutating func append(_ section: DiffSection, of path: PathBytes) {
        let isQuoted = DiffSection.quoted(path) != path
        let names = ["a/", "b/"].map { prefix in
            let name = prefix.utf8 + shortened(path)
            return isQuoted ? Self.goQuoted(name) : name
        }
        append(line: Array(([Array("diff --git".utf8)] + names).joined(separator: " ".utf8)))
        for line in section.header { append(line: rewritten(line)) }
        bytes += section.body
        byteCount += section.bodyByteCount
    }

    private mutating func append(line: [UInt8]) {
        bytes += line + "\n".utf8
        byteCount += line.count + 1
    }

    private func rewritten(_ line: [UInt8]) -> [UInt8] {
        if line.starts(with: "index ".utf8) {
            var words = GoPath.text(line).split(separator: " ").map(String.init)
            words[1] = words[1].split(separator: "..").map { $0.prefix(Self.idDigits) }.joined(separator: "..")
            return Array(words.joined(separator: " ").utf8)
        }
        for prefix in ["--- a/".utf8, "+++ b/".utf8] where line.starts(with: prefix.prefix(4)) {
            if line.dropFirst(4).elementsEqual("/dev/null".utf8) { return line }
            // werf takes the whole line for the path where git has quoted it.
            return prefix + shortened(line.starts(with: prefix) ? PathBytes(line.dropFirst(prefix.count)) : line)
        }
        return line
    }

    /// Git ends a name that has blanks with a tab, and werf then does not see that it is `add`.
    private func shortened(_ path: PathBytes) -> PathBytes {
        var result = path == add ? fileName ?? [] : GoPath.relative(GoPath.formatted(path), to: scope)
        while result.last == UInt8(ascii: "\t") { result.removeLast() }
        return result
    }

    /// Go's strconv.Quote, for names whose characters beyond ASCII are printable.
    private static func goQuoted(_ name: PathBytes) -> PathBytes {
        let quoted = DiffSection.quoted(name) { "\\x" + String($0 >> 4, radix: 16) + String($0 & 15, radix: 16) }
        return quoted == name ? "\"".utf8 + name + "\"".utf8 : quoted
    }
}
