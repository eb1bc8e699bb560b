// isa-l at level 1, made to give the same bytes wherever its memory lies.
import CISAL

// Safety: isa-l's state belongs to one object, which frees it once; isa-l's pointers are set anew before every call.

/// isa-l's working memory, one for each thread.
@safe final class ISALCompressor: ChunkCompressor {
    /// Mostly one. All but the first are there for chunks that the address of the first would change.
    private var streams: [UnsafeMutablePointer<isal_zstream>] = unsafe []
    /// This must stay an array. Where the compressor is never used, Swift 6.3's optimizer frees a pointer before `init` has
    /// filled it.
    private var level = [UInt8](repeating: 0, count: Int(ISAL_LEVEL1_BUFFER_BYTES))

    /// Chunks of three bytes and more have at most three hashes to keep clear of; the fewer bytes, the fewer hashes
    /// there are. Beyond this many streams the address is taken as it is.
    private static let streamsMax = 64

    deinit { unsafe streams.forEach { unsafe $0.deallocate() } }

    func compress(
        _ input: UnsafeMutableRawBufferPointer, into output: UnsafeMutableRawBufferPointer, as framing: ChunkFraming
    ) throws(CompressionError) -> Int {
        let stream = unsafe stream(for: ChunkStart(UnsafeRawBufferPointer(input)))
        unsafe isal_deflate_stateless_init(stream)
        unsafe stream.pointee.level = 1
        unsafe stream.pointee.gzip_flag = UInt16(framing == .whole ? IGZIP_GZIP : IGZIP_DEFLATE)
        unsafe stream.pointee.end_of_stream = framing == .part ? 0 : 1
        unsafe stream.pointee.flush = UInt16(framing == .part ? FULL_FLUSH : NO_FLUSH)
        unsafe stream.pointee.next_in = input.baseAddress?.assumingMemoryBound(to: UInt8.self)
        unsafe stream.pointee.avail_in = UInt32(input.count)
        unsafe stream.pointee.next_out = output.baseAddress?.assumingMemoryBound(to: UInt8.self)
        unsafe stream.pointee.avail_out = UInt32(output.count)
        let code = unsafe level.withUnsafeMutableBufferPointer { level in
            unsafe stream.pointee.level_buf = level.baseAddress
            unsafe stream.pointee.level_buf_size = UInt32(level.count)
            return unsafe isal_deflate_stateless(stream)
        }
        guard code == COMP_OK else { throw CompressionError("isa-l could not compress (error \(code))") }
        return unsafe Int(stream.pointee.total_out)
    }

    /// Where the streams lie so far; for tests.
    var addresses: [UInt] { unsafe streams.map { UInt(bitPattern: $0) } }

    private func stream(for start: ChunkStart) -> UnsafeMutablePointer<isal_zstream> {
        if let stream = unsafe streams.first(where: { !start.isChanged(by: UInt(bitPattern: $0)) }) {
            return unsafe stream
        }
        while true {
            let stream = unsafe Self.makeStream()
            unsafe streams.append(stream)
            let isFit = !start.isChanged(by: UInt(bitPattern: stream))
            if unsafe isFit || streams.count == Self.streamsMax { return unsafe stream }
        }
    }

    /// isal_deflate_stateless_init leaves `hist_bits` as it finds it, and what lies there decides how far back matches
    /// are looked for: with memory that somebody used before, equal bytes would be compressed in more than one way.
    private static func makeStream() -> UnsafeMutablePointer<isal_zstream> {
        let stream = UnsafeMutablePointer<isal_zstream>.allocate(capacity: 1)
        unsafe UnsafeMutableRawPointer(stream).initializeMemory(
            as: UInt8.self, repeating: 0, count: MemoryLayout<isal_zstream>.size)
        return unsafe stream
    }
}

/// The first places of a chunk in isa-l's hash table.
///
/// After a chunk's first byte isa-l 2.30 computes the hash of its third byte from a register that still holds the
/// address of the stream (igzip_icf_body_h1_gr_bt.asm, later corrected), and enters the third byte there. Where that
/// place is also the first or the second byte's, a match with the chunk's beginning is lost; where it is the third
/// byte's own, one is found that is missed elsewhere: equal bytes were compressed in another way about once in ten
/// thousand chunks, as the addresses of the process fell. With every other address the result is the same.
struct ChunkStart {
    private let places: [UInt32]
    private let mask: UInt32

    /// The table has 8,192 places, fewer for small chunks.
    private static let placesMax: UInt32 = 8192
    /// Bytes that are hashed.
    private static let hashedBytes = 4

    init(_ bytes: UnsafeRawBufferPointer) {
        let half = UInt32(1) << (31 - UInt32(max(bytes.count, 1)).leadingZeroBitCount)
        mask = min(half, Self.placesMax) - 1
        let mask = mask
        places = (0..<3).filter { $0 + Self.hashedBytes <= bytes.count }.map {
            unsafe Self.hash(bytes.loadUnaligned(fromByteOffset: $0, as: UInt32.self)) & mask
        }
    }

    /// True when a stream at `address` gives other bytes than most.
    func isChanged(by address: UInt) -> Bool {
        places.contains(Self.hash(UInt32(truncatingIfNeeded: address >> 16)) & mask)
    }

    /// The processor's CRC-32C of four bytes, from 0 and not inverted.
    static func hash(_ word: UInt32) -> UInt32 {
        var state = word
        for _ in 0..<32 { state = state >> 1 ^ (state & 1 == 0 ? 0 : 0x82f6_3b78) }
        return state
    }
}
