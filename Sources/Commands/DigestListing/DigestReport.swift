// The output of `weft digest`: lines in sha256sum's format, or the entries of a JSON list.
// This code runs for every file, so it is not in the module `weft`, which is not optimized.
import Digests
package import FileTrees
import GoCompat

package struct DigestReport {
    private let isListing: Bool
    private let isJSON: Bool
    private var output: BufferedOutput
    /// With `isJSON`, results are collected here and no line is written.
    package private(set) var entries: [Entry] = []

    package init(isListing: Bool, isJSON: Bool, write: @escaping ([UInt8]) -> Void) {
        self.isListing = isListing
        self.isJSON = isJSON
        output = BufferedOutput(write: write)
    }

    /// A file or directory in JSON.
    package struct Entry: Encodable {
        let path: String
        /// Base64, where the path is not UTF-8.
        let pathBytes: String?
        let digest: String
        let byteCount: Int
        var fileCount: Int?
        var files: [Entry]?

        init(_ path: PathBytes, _ digest: String, byteCount: Int) {
            self.path = String(decoding: path, as: UTF8.self)
            pathBytes = Array(self.path.utf8) == path ? nil : Base64.encode(path)
            self.digest = digest
            self.byteCount = byteCount
        }
    }

    package mutating func add(_ path: PathBytes, _ digest: ContentDigest, _ byteCount: Int64) {
        if isJSON {
            entries.append(Entry(path, digest.blob.description, byteCount: Int(byteCount)))
        } else {
            output.add(Self.line(digest, path))
        }
    }

    package mutating func add(_ path: PathBytes, _ tree: HashedTree) throws {
        let below = path.last == UInt8(ascii: "/") ? path : path + [UInt8(ascii: "/")]
        if isJSON {
            var entry = Entry(path, try tree.directoryHash(), byteCount: tree.byteCount)
            entry.fileCount = tree.fileCount
            if isListing {
                var files: [Entry] = []
                tree.forEachFile { file in
                    files.append(
                        Entry(below + file.path, file.digest.blob.description, byteCount: Int(file.byteCount)))
                }
                entry.files = files
            }
            entries.append(entry)
        } else if isListing {
            var line: [UInt8] = []
            tree.forEachDigest(prefix: below) { digest, path in
                line.removeAll(keepingCapacity: true)
                digest.appendHex(to: &line)
                Self.finish(&line, with: path)
                output.add(line)
            }
        } else {
            output.add(Self.line(Array(try tree.directoryHash().utf8), path))
        }
        output.flush()
    }

    package mutating func flush() { output.flush() }

    static func line(_ digest: ContentDigest, _ path: PathBytes) -> [UInt8] {
        var text: [UInt8] = []
        text.reserveCapacity(64)
        digest.appendHex(to: &text)
        return line(text, path)
    }

    private static func line(_ digest: [UInt8], _ path: PathBytes) -> [UInt8] {
        var line = digest
        finish(&line, with: path)
        return line
    }

    /// `line` holds a digest. As sha256sum of GNU coreutils does, a backslash in front says that the path is escaped.
    private static func finish(_ line: inout [UInt8], with path: PathBytes) {
        let end = UInt8(ascii: "\n")
        let carriageReturn = UInt8(ascii: "\r")
        let backslash = UInt8(ascii: "\\")
        line.append(UInt8(ascii: " "))
        line.append(UInt8(ascii: " "))
        if path.contains(where: { $0 == end || $0 == carriageReturn || $0 == backslash }) {
            line.insert(backslash, at: 0)
            for byte in path {
                switch byte {
                case end: line += [backslash, UInt8(ascii: "n")]
                case carriageReturn: line += [backslash, UInt8(ascii: "r")]
                case backslash: line += [backslash, backslash]
                default: line.append(byte)
                }
            }
        } else {
            line += path
        }
        line.append(end)
    }
}

/// Collects bytes, so that a listing does not cost a system call for each line.
private struct BufferedOutput {
    private static let bytesMax = 1 << 16

    private let write: ([UInt8]) -> Void
    private var bytes: [UInt8] = []

    init(write: @escaping ([UInt8]) -> Void) { self.write = write }

    mutating func add(_ more: [UInt8]) {
        bytes += more
        if bytes.count >= Self.bytesMax { flush() }
    }

    mutating func flush() {
        if bytes.isEmpty { return }
        write(bytes)
        bytes.removeAll(keepingCapacity: true)
    }
}
