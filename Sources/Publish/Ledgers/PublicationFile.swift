// Defines the format in which `FileLedger` stores the publications of one digest.
import Digests

/// The file has a header line with a checksum of the rest, and then a line and a record for each publication. A
/// truncated or changed file is an error, since guessing could publish a stage twice.
struct PublicationFile {
    var publications: [Publication] = []
    /// The number of times that the file was written, which is its list's version.
    private var writeCount: Int64 = 0

    private static let kind = "weft-publications"
    private static let version = 1
    private static let headBytesMax = 256

    var list: PublicationList { PublicationList(publications, version: .init(writeCount)) }

    init() {}

    /// Drops the earliest records until the rest is within the limits. The last one stays, and so do those under way.
    mutating func trim(toBytes bytesMax: Int) throws(LedgerError) {
        var byteCount = 0
        for publication in publications { byteCount += try publication.text().count }
        while publications.count > PublicationLimits.publicationsMax || byteCount > bytesMax,
            let index = publications.dropLast().firstIndex(where: { $0.state != .won })
        {
            byteCount -= try publications.remove(at: index).text().count
        }
    }

    /// Returns the file's contents, with the next version.
    func bytes() throws(LedgerError) -> [UInt8] {
        var body: [UInt8] = []
        for publication in publications {
            let text = try publication.text()
            body += "\(publication.id.timestamp) \(publication.state.rawValue) \(text.count)\n".utf8
            body += text
        }
        return Array("\(Self.kind) \(Self.version) \(writeCount + 1) \(BlobDigest(of: body))\n".utf8) + body
    }

    init(_ bytes: [UInt8], _ digest: StageDigest) throws(LedgerError) {
        var rest = bytes[...]
        let head = try Self.line(&rest).split(separator: " ")
        guard head.count == 4, head[0] == Self.kind, let version = Int(head[1]), let count = Int64(head[2]) else {
            throw .unreadable("a file", "invalid header")
        }
        guard version <= Self.version else { throw .newer("the file of the stage \(digest)", version: version) }
        guard version == Self.version else { throw .unreadable("a file", "invalid format version \(version)") }
        guard head[3] == BlobDigest(of: Array(rest)).description else {
            throw .unreadable("a file", "it is truncated or corrupt")
        }
        writeCount = count
        while !rest.isEmpty {
            let words = try Self.line(&rest).split(separator: " ")
            guard words.count == 3, let timestamp = Int64(words[0]), let length = Int(words[2]),
                let state = Publication.State(rawValue: String(words[1])), (0...rest.count).contains(length)
            else { throw .unreadable("a file", "line \(publications.count + 2) is malformed") }
            let id = StageID(digest: digest, timestamp: timestamp)
            publications.append(try Publication(Array(rest.prefix(length)), id: id, state: state))
            rest = rest.dropFirst(length)
        }
    }

    private static func line(_ rest: inout ArraySlice<UInt8>) throws(LedgerError) -> String {
        guard let end = rest.prefix(headBytesMax).firstIndex(of: UInt8(ascii: "\n")) else {
            throw .unreadable("a file", "it is truncated")
        }
        defer { rest = rest[(end + 1)...] }
        return String(decoding: rest[..<end], as: UTF8.self)
    }
}
