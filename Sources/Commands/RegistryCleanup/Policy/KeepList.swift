// The file of `--keep-list`: one tag a line.
import Images

package enum KeepList {
    package static let bytesMax = 64 << 20

    /// Blank lines, a byte order mark and white space around a tag are ignored.
    package static func parse(_ bytes: [UInt8], path: String) throws(CleanupError) -> Set<String> {
        guard bytes.count <= bytesMax else {
            throw CleanupError("\(path): a keep list may have at most \(bytesMax >> 20) MiB")
        }
        let text = bytes.dropFirst(bytes.starts(with: [0xEF, 0xBB, 0xBF]) ? 3 : 0)
        var tags: Set<String> = []
        for (index, line) in text.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false).enumerated() {
            let words = line.split(whereSeparator: " \t\r".utf8.contains).map { String(decoding: $0, as: UTF8.self) }
            guard let tag = words.first else { continue }
            guard words.count == 1, ImageReference.isTag(tag) else {
                throw CleanupError(
                    "\(path):\(index + 1): \(PrintableText.quoted(words.joined(separator: " "))) is not a tag. "
                        + "Write one tag a line, without the repo.")
            }
            tags.insert(tag)
        }
        return tags
    }
}
