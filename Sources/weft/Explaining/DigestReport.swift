// What `weft digest` prints: lines as sha256sum has them, or JSON.
import ArgumentParser
import Digests
import FileTrees
import GoCompat
import SystemPackage

struct DigestReport {
    private let isListing: Bool
    private let isJSON: Bool
    private var output = BufferedOutput()
    private var entries: [Entry] = []

    init(isListing: Bool, isJSON: Bool) {
        self.isListing = isListing
        self.isJSON = isJSON
    }

    /// A file or folder in JSON.
    private struct Entry: Encodable {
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

    mutating func add(_ path: PathBytes, _ digest: ContentDigest, _ byteCount: Int64) throws {
        if isJSON {
            entries.append(Entry(path, digest.blob.description, byteCount: Int(byteCount)))
        } else {
            try output.add(Self.line(digest, path))
        }
    }

    mutating func add(_ path: PathBytes, _ tree: HashedTree) throws {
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
            try tree.forEachDigest(prefix: below) { digest, path in
                line.removeAll(keepingCapacity: true)
                digest.appendHex(to: &line)
                Self.finish(&line, with: path)
                try output.add(line)
            }
        } else {
            try output.add(Self.line(Array(try tree.directoryHash().utf8), path))
        }
        try output.flush()
    }

    mutating func finish() throws {
        if isJSON { try output.add(Array((try JSONText.of(entries) + "\n").utf8)) }
        try output.flush()
    }

    static func line(_ digest: ContentDigest, _ path: PathBytes) -> [UInt8] {
        var text: [UInt8] = []
        text.reserveCapacity(64)
        digest.appendHex(to: &text)
        return line(text, path)
    }

    static func line(_ digest: [UInt8], _ path: PathBytes) -> [UInt8] {
        var line = digest
        finish(&line, with: path)
        return line
    }

    /// `line` holds a digest. As sha256sum of GNU coreutils does, a backslash in front says that the path is escaped.
    private static func finish(_ line: inout [UInt8], with path: PathBytes) {
        let (end, carriageReturn, backslash) = (UInt8(ascii: "\n"), UInt8(ascii: "\r"), UInt8(ascii: "\\"))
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

/// Standard output in large pieces; throws when it cannot be written.
struct BufferedOutput {
    private var bytes: [UInt8] = []
    private static let bytesMax = 1 << 16

    mutating func add(_ more: [UInt8]) throws {
        bytes += more
        if bytes.count >= Self.bytesMax { try flush() }
    }

    mutating func flush() throws {
        if bytes.isEmpty { return }
        // Who closed the pipe has what was wanted.
        do { _ = try FileDescriptor.standardOutput.writeAll(bytes) } catch Errno.brokenPipe { throw ExitCode(1) }
        bytes.removeAll(keepingCapacity: true)
    }
}
