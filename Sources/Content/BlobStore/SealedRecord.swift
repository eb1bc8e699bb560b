// Defines the format of the store's small records.
import Digests
import SystemPackage

/// A record begins with a line that gives its kind, version, length and checksum, and the contents follow. A record
/// that cannot be read back intact counts as absent, and `log` gets the reason.
struct SealedRecord: Sendable {
    let kind: String
    let version: Int
    /// Bytes of the contents.
    let bytesMax: Int
    /// Seconds between two notes of its use (`Disk.read`); nil: none is kept.
    var useInterval: Int64?
    let log: @Sendable (String) -> Void

    /// Bytes of the first line.
    private static let headBytesMax = 256

    func sealed(_ body: [UInt8]) throws(StoreError) -> [UInt8] {
        guard body.count <= bytesMax else {
            throw .tooLarge(what: "a record of kind \(kind)", byteCount: Int64(body.count), allowed: Int64(bytesMax))
        }
        return head(of: body) + body
    }

    private func head(of body: [UInt8]) -> [UInt8] {
        Array("weft-\(kind) \(version) \(body.count) \(BlobDigest(of: body))\n".utf8)
    }

    /// A copy whose reads do not count as uses.
    var unnoted: SealedRecord {
        var copy = self
        copy.useInterval = nil
        return copy
    }

    /// Returns nil if the record is absent, damaged or unreadable.
    func read(_ path: FilePath) -> [UInt8]? {
        do {
            return try readUnlessFailing(path)
        } catch { return reject(path, "\(error)") }
    }

    /// Reads like `read`, but throws if the file is unreadable. Only a missing or damaged record counts as absent.
    func readUnlessFailing(_ path: FilePath) throws -> [UInt8]? {
        guard let bytes = try Disk.read(path, atMost: bytesMax + Self.headBytesMax, noting: useInterval) else {
            return nil
        }
        guard let end = bytes.prefix(Self.headBytesMax).firstIndex(of: UInt8(ascii: "\n")) else {
            return reject(path, "its header line is missing")
        }
        let body = Array(bytes[(end + 1)...])
        guard bytes[...end].elementsEqual(head(of: body)) else {
            return reject(path, "its contents do not match its header line")
        }
        return body
    }

    func reject(_ path: FilePath, _ reason: String) -> [UInt8]? {
        log("the record \(path.string) is damaged and is ignored: \(reason)")
        return nil
    }
}
