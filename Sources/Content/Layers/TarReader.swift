// Reads tar archives through libarchive.
import CArchive
import Linux

// Safety: the archive belongs to one object, which frees it once; the bridge that libarchive points to lives as long
// as that object, its buffer as long as the bridge; libarchive's own buffers are used before its next call.

@safe final class TarReader {
    private let archive: OpaquePointer
    private let bridge: InputBridge
    private let limits: LayerLimits
    /// The size of the current entry, until its data is read to the end.
    private var unreadSize: Int64?

    /// `source` gives uncompressed bytes.
    init(_ source: ByteSource, limits: LayerLimits) throws {
        try Libarchive.load()
        guard let archive = unsafe archive_read_new() else { preconditionFailure("out of memory for an archive") }
        unsafe self.archive = archive
        self.limits = limits
        bridge = InputBridge(source, headerBytesMax: limits.headerBytes)
        try check(unsafe archive_read_support_format_tar(archive))
        try check(unsafe archive_read_support_format_empty(archive))
        let context = unsafe Unmanaged.passUnretained(bridge).toOpaque()
        try check(unsafe archive_read_open(archive, context, nil, readForArchive, nil))
    }

    deinit { _ = unsafe archive_read_free(archive) }

    /// The next entry, or nil at the archive's end. The rest of the entry before is skipped.
    func next() throws -> TarEntry? {
        try unsafe forEachPiece { _, _ in }
        bridge.beginHeader(at: position)
        defer { bridge.endHeader() }
        var entry: OpaquePointer?
        let code = unsafe archive_read_next_header(archive, &entry)
        if code == ARCHIVE_EOF, bridge.failure == nil { return nil }
        try check(code)
        guard let entry = unsafe entry else { throw LayerError.damaged(reason: "an entry without a header") }
        let start = Int(unsafe archive_read_header_position(archive))
        let pax = position - start > PaxHeader.blockBytes ? PaxHeader(bridge.header(in: start..<position)) : nil
        let described = try unsafe describe(entry, pax)
        unreadSize = described.size
        return described
    }

    /// The data of the entry that `next` returned: pieces and where they belong; what lies between them is a hole.
    func forEachPiece(_ body: (UnsafeRawBufferPointer, Int64) throws -> Void) throws {
        guard let size = unreadSize.take() else { return }
        defer { bridge.isInPadding = false }
        while true {
            var start: UnsafeRawPointer?
            var count = 0
            var offset: Int64 = 0
            let code = unsafe archive_read_data_block(archive, &start, &count, &offset)
            if code == ARCHIVE_EOF, bridge.failure == nil { return }
            try check(code)
            try unsafe body(UnsafeRawBufferPointer(start: start, count: count), offset)
            bridge.isInPadding = offset >= size &- Int64(count)
        }
    }

    /// Reads what follows the archive's end.
    func finish() throws { try bridge.drain() }

    /// Bytes that libarchive has consumed.
    private var position: Int { Int(unsafe archive_filter_bytes(archive, 0)) }

    private func check(_ code: CInt) throws {
        if let failure = bridge.failure { throw failure }
        guard code < ARCHIVE_WARN || code == ARCHIVE_EOF else { return }
        throw LayerError.damaged(reason: unsafe ArchiveMessage.text(of: archive))
    }

    private func describe(_ entry: OpaquePointer, _ pax: PaxHeader?) throws -> TarEntry {
        let path = unsafe pax?.path ?? bytes(archive_entry_pathname(entry)) ?? []
        return TarEntry(
            path: path, kind: try unsafe kind(of: entry, at: path, pax),
            permissions: UInt32(unsafe archive_entry_perm(entry)) & 0o7777,
            owner: unsafe archive_entry_uid(entry), group: unsafe archive_entry_gid(entry),
            modified: unsafe time(of: entry),
            size: unsafe archive_entry_size(entry), attributes: try unsafe attributes(of: entry, at: path))
    }

    /// As containerd's `boundTime` has it: what 64 bits of nanoseconds can't hold is the beginning of 1970. The ends of
    /// 64 bits of seconds would not even come back from a layer as they went in.
    private func time(of entry: OpaquePointer) -> FileTime {
        let seconds = Int64(unsafe archive_entry_mtime(entry))
        guard seconds.magnitude < Self.secondsMax else { return FileTime(seconds: 0) }
        return FileTime(seconds: seconds, nanoseconds: Int64(unsafe archive_entry_mtime_nsec(entry)))
    }

    private static let secondsMax = UInt64(Int64.max) / 1_000_000_000

    private func kind(of entry: OpaquePointer, at path: [UInt8], _ pax: PaxHeader?) throws -> TarEntry.Kind {
        if let target = unsafe bytes(archive_entry_hardlink(entry)) {
            return .hardLink(target: pax?.linkTarget ?? target)
        }
        // libarchive applies this rule of old archives to the name that it has converted.
        if pax?.hasRegularType == true { return path.last == Directory.slash ? .directory : .regular }
        let device = DeviceNumber(
            major: UInt32(truncatingIfNeeded: unsafe archive_entry_rdevmajor(entry)),
            minor: UInt32(truncatingIfNeeded: unsafe archive_entry_rdevminor(entry)))
        switch Int(unsafe archive_entry_filetype(entry)) {
        case ARCHIVE_FILE: return .regular
        case ARCHIVE_DIRECTORY: return .directory
        case ARCHIVE_LINK:
            return .symbolicLink(target: unsafe pax?.linkTarget ?? bytes(archive_entry_symlink(entry)) ?? [])
        case ARCHIVE_CHARACTER: return .character(device)
        case ARCHIVE_BLOCK: return .block(device)
        case ARCHIVE_FIFO: return .fifo
        default:
            throw LayerError.refused(entry: PathText.printable(path), reason: "its type is unknown")
        }
    }

    private func attributes(of entry: OpaquePointer, at path: [UInt8]) throws -> [ExtendedAttribute] {
        var found: [ExtendedAttribute] = []
        guard unsafe archive_entry_xattr_reset(entry) > 0 else { return found }
        var name: UnsafePointer<CChar>?
        var value: UnsafeRawPointer?
        var count = 0
        while unsafe archive_entry_xattr_next(entry, &name, &value, &count) == ARCHIVE_OK {
            guard let name = unsafe bytes(name), ExtendedAttribute.isCarried(name) else { continue }
            guard found.count < limits.attributes, count <= limits.attributeBytes, name.count <= limits.nameBytes else {
                throw LayerError.exceeded(
                    limit: "the size or number of extended attributes of a file",
                    allowed: Int64(limits.attributeBytes), entry: PathText.printable(path))
            }
            let bytes = unsafe Array(UnsafeRawBufferPointer(start: value, count: count))
            found.append(ExtendedAttribute(name: name, value: bytes))
        }
        return found
    }

    /// libarchive's `_utf8` forms lose names that are not UTF-8, so names are bytes here.
    private func bytes(_ text: UnsafePointer<CChar>?) -> [UInt8]? {
        guard let text = unsafe text else { return nil }
        return unsafe Array(UnsafeRawBufferPointer(start: text, count: CString.length(text)))
    }
}

private func readForArchive(
    _: OpaquePointer?, _ context: UnsafeMutableRawPointer?, _ bytes: UnsafeMutablePointer<UnsafeRawPointer?>?
) -> Int {
    guard let context = unsafe context, let bytes = unsafe bytes else { return -1 }
    return unsafe Unmanaged<InputBridge>.fromOpaque(context).takeUnretainedValue().fill(bytes)
}

/// What libarchive's read callback is given.
@safe private final class InputBridge {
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
    /// Where the header being read begins; nil outside headers. Opening the archive reads into the first one.
    private var headerStart: Int? = 0
    /// What earlier buffers held of that header: the bytes just before `bufferStart`.
    private var earlier: [UInt8] = []

    private static let bufferBytes = 256 << 10

    init(_ source: ByteSource, headerBytesMax: Int64) {
        self.source = source
        self.headerBytesMax = headerBytesMax + Int64(Self.bufferBytes)
        unsafe buffer = .allocate(byteCount: Self.bufferBytes, alignment: 16)
    }

    deinit { unsafe buffer.deallocate() }

    func beginHeader(at position: Int) { (headerBytes, headerStart) = (headerBytesMax, position) }

    func endHeader() { (headerBytes, headerStart, earlier) = (nil, nil, []) }

    /// The bytes at those positions of the archive, which are in the header being read.
    func header(in range: Range<Int>) -> [UInt8] {
        Array(earlier.suffix(max(0, bufferStart - range.lowerBound)).prefix(range.count)) + buffered(range)
    }

    private func buffered(_ range: Range<Int>) -> [UInt8] {
        let part = range.clamped(to: bufferStart..<byteCount)
        return unsafe Array(
            UnsafeRawBufferPointer(rebasing: buffer[(part.lowerBound - bufferStart)..<(part.upperBound - bufferStart)]))
    }

    func fill(_ bytes: UnsafeMutablePointer<UnsafeRawPointer?>) -> Int {
        unsafe bytes.pointee = UnsafeRawPointer(buffer.baseAddress)
        if let headerStart { earlier += buffered(headerStart..<Int.max) }
        bufferStart = byteCount
        do {
            let pulled = try pull()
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

    private func pull() throws -> Int {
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
        while try pull() > 0 {}
    }
}
