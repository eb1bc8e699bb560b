// Feeds libarchive the bytes of a tar archive, and reads each entry's pax header before it does.

// Safety: the buffer belongs to one object, which frees it once; positions in it are checked against its bounds.

/// What libarchive's read callback is given.
@safe final class TarInput {
    private(set) var failure: (any Error)?
    /// All data of an entry has been read, and the zeros that fill its last block are next.
    var isInPadding = false
    private var byteCount = 0
    private let source: ByteSource
    private let headerBytesMax: Int64
    private let buffer: UnsafeMutableRawBufferPointer
    /// Bytes that the header being read may still take; nil outside headers.
    private var headerBytes: Int64?
    /// Where `buffer` begins in the archive.
    private var bufferStart = 0
    /// What was read from the source beyond `buffer`.
    private var ahead: [UInt8] = []

    private static let bufferBytes = 256 << 10

    init(_ source: ByteSource, headerBytesMax: Int64) {
        self.source = source
        self.headerBytesMax = headerBytesMax + Int64(Self.bufferBytes)
        unsafe buffer = .allocate(byteCount: Self.bufferBytes, alignment: 16)
    }

    deinit { unsafe buffer.deallocate() }

    func beginHeader() { headerBytes = headerBytesMax }

    func endHeader() { headerBytes = nil }

    /// Parses the header that libarchive reads next, and leaves it ASCII in place of the names: it takes a file for a
    /// directory, and its data for a header, if nothing remains of the last name after its conversion.
    func takePaxHeader(at start: Int) throws -> PaxHeader? {
        let header = try PaxHeader { try bytes(in: start + $0.lowerBound..<start + $0.upperBound) }
        func mask(_ byte: inout UInt8) { if byte >= 0x80 { byte = UInt8(ascii: "_") } }
        for offset in (header?.nameRanges ?? []).joined() {
            let position = start + offset
            if position < byteCount {
                unsafe mask(&buffer[position - bufferStart])
            } else {
                mask(&ahead[position - byteCount])
            }
        }
        return header
    }

    /// Up to that position of the archive, or to its end.
    func readAhead(to end: Int) throws {
        while byteCount + ahead.count < end {
            var chunk = [UInt8](repeating: 0, count: end - byteCount - ahead.count)
            let count = try unsafe chunk.withUnsafeMutableBytes { try unsafe pull(into: $0) }
            if count == 0 { return }
            ahead += chunk[..<count]
        }
    }

    private func bytes(in range: Range<Int>) throws -> [UInt8] {
        guard range.lowerBound >= bufferStart else { throw LayerError.damaged(reason: "two entries overlap") }
        try readAhead(to: range.upperBound)
        let part = range.clamped(to: bufferStart..<byteCount)
        let indices = part.lowerBound - bufferStart..<part.upperBound - bufferStart
        let buffered = unsafe Array(UnsafeRawBufferPointer(rebasing: buffer[indices]))
        return buffered + ahead.dropFirst(max(0, range.lowerBound - byteCount)).prefix(range.count - part.count)
    }

    func fill(_ bytes: UnsafeMutablePointer<UnsafeRawPointer?>) -> Int {
        unsafe bytes.pointee = UnsafeRawPointer(buffer.baseAddress)
        bufferStart = byteCount
        do {
            let pulled = try ahead.isEmpty ? unsafe pull(into: buffer) : takeAhead()
            let count = pulled == 0 && isInPadding ? missingPadding() : pulled
            byteCount += count
            return count
        } catch {
            failure = error
            return -1
        }
    }

    /// Go's reader accepts an archive that ends inside the padding, and umoci has written such layers; libarchive does
    /// not. These zeros are no part of the digest.
    private func missingPadding() -> Int {
        let count = PaxHeader.padding(after: byteCount)
        unsafe buffer.copyBytes(from: repeatElement(0, count: count))
        return count
    }

    private func takeAhead() -> Int {
        let count = unsafe min(ahead.count, buffer.count)
        unsafe buffer.copyBytes(from: ahead[..<count])
        ahead.removeFirst(count)
        return count
    }

    private func pull(into buffer: UnsafeMutableRawBufferPointer) throws -> Int {
        let count = try unsafe source.read(buffer)
        if let rest = headerBytes {
            guard rest >= Int64(count) else {
                throw LayerError.exceeded(
                    limit: "the size of one entry's header", allowed: headerBytesMax, entry: "after the last valid one")
            }
            headerBytes = rest - Int64(count)
        }
        return count
    }

    func drain() throws {
        if let failure { throw failure }
        while try unsafe pull(into: buffer) > 0 {}
    }
}
