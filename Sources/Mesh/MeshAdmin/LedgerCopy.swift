// A ledger as a file: the questions that bring it back, and the SHA-256 of all before it.
import CommandSupport
import Digests
import Linux
package import MeshProtocol
import RPC
package import SystemPackage

/// ```
/// weft-ledger-1                the form
/// LENGTH QUESTION …            4 bytes, big end first, and a message
/// 0 SHA-256
/// ```
package enum LedgerCopy {
    static let heading = Array("weft-ledger-1\n".utf8)
    static let lengthBytes = 4
    static let digestBytes = 32
    /// Bytes of one question.
    static let questionBytesMax = 4 << 20

    package struct Damaged: Error, CustomStringConvertible {
        package let path: FilePath
        package let reason: String

        package var description: String { "\(path) is not a valid ledger backup: \(reason)" }
    }
}

/// Written beside its place, synced, and moved there: a reader finds the old copy or the new one.
package struct LedgerCopyWriter: ~Copyable {
    private let file: AtomicFile
    private var hasher = Hasher(.sha256)
    package private(set) var byteCount: Int64 = 0

    private init(_ file: AtomicFile) { self.file = file }

    package static func begin(_ path: FilePath) throws -> LedgerCopyWriter {
        var writer = LedgerCopyWriter(try AtomicFile(path, durability: .content))
        try writer.append(LedgerCopy.heading)
        return writer
    }

    private mutating func append(_ bytes: [UInt8]) throws {
        try file.append(bytes)
        hasher.update(bytes)
        byteCount += Int64(bytes.count)
    }

    package mutating func write(_ question: LedgerQuery) throws {
        let bytes = question.encoded
        try append(Self.length(bytes.count))
        try append(bytes)
    }

    private static func length(_ count: Int) -> [UInt8] {
        (0..<LedgerCopy.lengthBytes).reversed().map { UInt8(truncatingIfNeeded: count >> ($0 * 8)) }
    }

    package mutating func finish() throws {
        try append(Self.length(0))
        try file.append(BlobDigest(finishing: &hasher).rawBytes)
        try file.commit()
    }
}

/// Of a copy that is whole: that is looked at first.
package final class LedgerCopyReader: Sendable {
    private let path: FilePath
    private let file: FileDescriptor

    private static let pieceBytes = 1 << 20

    package init(_ path: FilePath) throws {
        self.path = path
        do { file = try FileDescriptor.open(path, .readOnly, options: .closeOnExec) } catch {
            throw UsageError("cannot read \(path): \(FileErrorText.of(error))")
        }
        try check()
    }

    deinit { try? file.close() }

    private func check() throws {
        let size = try file.seek(offset: 0, from: .end)
        let least = LedgerCopy.heading.count + LedgerCopy.lengthBytes + LedgerCopy.digestBytes
        guard size >= least else { throw damaged("too short (\(size) bytes)") }
        try file.seek(offset: 0, from: .start)
        var hasher = Hasher(.sha256)
        var left = Int(size) - LedgerCopy.digestBytes
        var isFirst = true
        while left > 0 {
            let piece = try read(min(left, Self.pieceBytes))
            if isFirst, !piece.starts(with: LedgerCopy.heading) { throw damaged("unrecognized header") }
            isFirst = false
            hasher.update(piece)
            left -= piece.count
        }
        guard try read(LedgerCopy.digestBytes) == BlobDigest(finishing: &hasher).rawBytes else {
            throw damaged("SHA-256 checksum mismatch")
        }
        try file.seek(offset: Int64(LedgerCopy.heading.count), from: .start)
    }

    private func read(_ count: Int) throws -> [UInt8] {
        let bytes = try file.read(upTo: count)
        guard bytes.count == count else { throw damaged("unexpected end of file") }
        return bytes
    }

    /// Nil at the end.
    package func next() throws -> LedgerQuery? {
        let count = try read(LedgerCopy.lengthBytes).reduce(0) { $0 << 8 | Int($1) }
        guard count > 0 else { return nil }
        guard count <= LedgerCopy.questionBytesMax else { throw damaged("a chunk is too large (\(count) bytes)") }
        return try LedgerQuery(encoded: try read(count))
    }

    package func damaged(_ reason: String) -> LedgerCopy.Damaged { LedgerCopy.Damaged(path: path, reason: reason) }
}
