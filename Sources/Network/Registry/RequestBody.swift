// What goes up with a request; always from memory or a source that can start anywhere, so that it can be repeated.
import HTTPClient

/// Bytes of a blob that is to be pushed.
///
/// Called with an offset and the most bytes wanted, any number of times and from any offset; gives at least one byte
/// before the blob's end.
package typealias BlobSource = @Sendable (_ offset: Int64, _ countMax: Int) async throws -> [UInt8]

enum RequestBody: Sendable {
    case none
    case bytes([UInt8])
    case blob(BlobRange)

    var content: ClientRequest.Content {
        switch self {
        case .none: .none
        case .bytes(let bytes): .bytes(bytes)
        case .blob(let range): .stream(count: range.end - range.start) { try await range.read(at: range.start + $0) }
        }
    }

    /// The longest that sending a blob may take.
    func duration(slowest bytesPerSecond: Int64) -> Duration {
        guard case .blob(let range) = self else { return .zero }
        return .seconds((range.end - range.start) / bytesPerSecond)
    }
}

/// A part of a blob, read as the connection takes it.
struct BlobRange: Sendable {
    let source: BlobSource
    let start: Int64
    let end: Int64
    /// Told the offset up to which bytes were handed to the connection.
    let progress: @Sendable (Int64) -> Void

    /// Bytes read from the source at once.
    static let chunkBytes = 256 << 10

    /// `offset` is in the blob, and before `end`.
    func read(at offset: Int64) async throws -> [UInt8] {
        let countMax = Int(min(Int64(Self.chunkBytes), end - offset))
        let bytes: [UInt8]
        do {
            bytes = try await source(offset, countMax)
        } catch {
            throw SourceFailure(error: error)
        }
        guard (1...countMax).contains(bytes.count) else { throw SourceFailure(error: ShortSource(offset: offset)) }
        progress(offset + Int64(bytes.count))
        return bytes
    }
}

/// The caller's own error, carried through the HTTP client and unwrapped where its errors are sorted.
struct SourceFailure: Error {
    let error: any Error
}

/// A source that gave nothing before its end, or more than it was asked for.
struct ShortSource: Error, CustomStringConvertible {
    let offset: Int64

    var description: String { "The blob being pushed is truncated: no data at byte \(offset)." }
}
