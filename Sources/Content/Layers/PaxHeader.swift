// The pax records of a tar entry as bytes (POSIX.1-2017, pax: "pax Extended Header").

/// libarchive takes names in pax records for text, and has no option against it. Reading, it composes accents in a UTF-8
/// locale and drops Unicode tags in others. Writing, it percent-encodes the names of attributes, which no container engine
/// decodes, and marks a header as binary or not by the locale.
struct PaxHeader {
    private struct Record {
        var key: [UInt8]
        let value: ArraySlice<UInt8>

        /// "LENGTH key=value\n", where the length includes its own digits.
        var bytes: [UInt8] {
            let rest = key.count + value.count + 3
            var bytes = Array("\(rest + String(rest + String(rest).count).count) ".utf8)
            bytes += key + "=".utf8
            bytes += value + "\n".utf8
            return bytes
        }
    }

    static let blockBytes = 512
    private static let sizeField = 124..<136
    private static let checksumField = 148..<156
    private static let typeField = 156
    /// libarchive's limits for one entry.
    private static let bodyBytesMax = 1 << 20
    private static let headersMax = 32
    private static let nameKeys = ["path", "linkpath", "GNU.sparse.name"].map { Array($0.utf8) }

    private var records: [Record] = []
    /// The block before the records.
    private var firstBlock: [UInt8] = []
    /// The block of the entry itself.
    private let entryBlock: [UInt8]
    /// Where the values of the records with names are, from the entry's first byte.
    private(set) var nameRanges: [Range<Int>] = []

    /// Nil for an entry without pax records, or with headers that libarchive is going to reject.
    /// - Parameter read: gives the entry's bytes in a range; fewer at the archive's end.
    init?(reading read: (Range<Int>) throws -> [UInt8]) rethrows {
        var block = try read(0..<Self.blockBytes)
        var start = Self.blockBytes
        var headerCount = 0
        // Pax headers of the entry, then global ones, GNU's long names and volume labels, and Solaris's ACLs.
        while block.count == Self.blockBytes, "xXgLKVA".utf8.contains(block[Self.typeField]) {
            headerCount += 1
            guard headerCount <= Self.headersMax else { return nil }
            guard let size = Self.number(block[Self.sizeField], radix: 8), size <= Self.bodyBytesMax else { return nil }
            if "xX".utf8.contains(block[Self.typeField]) {
                firstBlock = block
                for record in Self.records(in: try read(start..<start + size)[...]) {
                    records.append(record)
                    guard Self.nameKeys.contains(record.key) else { continue }
                    nameRanges.append(start + record.value.startIndex..<start + record.value.endIndex)
                }
            }
            start += size + Self.padding(after: size) + Self.blockBytes
            block = try read(start - Self.blockBytes..<start)
        }
        guard !records.isEmpty else { return nil }
        entryBlock = block
    }

    var path: [UInt8]? { name("GNU.sparse.name") ?? name("path") }
    var linkTarget: [UInt8]? { name("linkpath") }

    /// A header that libarchive wrote with both spellings of each attribute, as a layer has it.
    ///
    /// Stored layers are packed again under their diff IDs, so these bytes must not change.
    var corrected: [UInt8] {
        let isUTF8 = [path, linkTarget].allSatisfy { String(validating: $0 ?? [], as: UTF8.self) != nil }
        var body: [UInt8] = []
        for var record in records {
            let decoded = Self.percentDecoded(record.key)
            // Container engines read only SCHILY.xattr, in which a name cannot have an equals sign.
            let needsEncoding = decoded.contains(UInt8(ascii: "="))
            if record.key.starts(with: (needsEncoding ? "SCHILY.xattr." : "LIBARCHIVE.xattr.").utf8) { continue }
            if isUTF8, record.key.elementsEqual("hdrcharset".utf8) { continue }
            if !needsEncoding { record.key = decoded }
            body += record.bytes
        }
        var block = firstBlock
        Self.put(body.count, at: Self.sizeField.dropLast(), in: &block)
        let sum = block.indices.reduce(0) { $0 + Int(Self.checksumField.contains($1) ? UInt8(ascii: " ") : block[$1]) }
        Self.put(sum, at: Self.checksumField.dropLast(2), in: &block)
        body += repeatElement(0, count: Self.padding(after: body.count))
        return block + body + entryBlock
    }

    static func padding(after count: Int) -> Int { (blockBytes - count % blockBytes) % blockBytes }

    private func name(_ key: String) -> [UInt8]? {
        let value = records.last { $0.key.elementsEqual(key.utf8) }?.value.prefix { $0 != 0 }
        return value.flatMap { $0.isEmpty ? nil : Array($0) }
    }

    /// Those before the first malformed one.
    private static func records(in body: ArraySlice<UInt8>) -> [Record] {
        var rest = body
        var found = [Record]()
        while let length = number(rest, radix: 10), length <= rest.count {
            let line = rest.prefix(length).drop { $0 != UInt8(ascii: " ") }.dropFirst()
            guard line.last == UInt8(ascii: "\n"), let equals = line.firstIndex(of: UInt8(ascii: "=")) else { break }
            found.append(Record(key: Array(line[..<equals]), value: line[(equals + 1)...].dropLast()))
            rest = rest.dropFirst(length)
        }
        return found
    }

    private static func number(_ bytes: ArraySlice<UInt8>, radix: Int) -> Int? {
        let digits = bytes.drop { $0 == UInt8(ascii: " ") }.prefix { $0 >= UInt8(ascii: "0") }
        return Int(String(decoding: digits, as: UTF8.self), radix: radix)
    }

    private static func put(_ number: Int, at field: Range<Int>, in block: inout [UInt8]) {
        for (place, index) in field.reversed().enumerated() {
            block[index] = UInt8(ascii: "0") + UInt8((number >> (3 * place)) & 7)
        }
    }

    private static func percentDecoded(_ text: [UInt8]) -> [UInt8] {
        var rest = text[...]
        var decoded = [UInt8]()
        while let byte = rest.popFirst() {
            let escaped = byte == UInt8(ascii: "%") ? number(rest.prefix(2), radix: 16) : nil
            decoded.append(escaped.map { UInt8($0) } ?? byte)
            if escaped != nil { rest = rest.dropFirst(2) }
        }
        return decoded
    }
}
