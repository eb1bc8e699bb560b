// Reads tar archives through libarchive.
import CArchive
import Linux

// Safety: the archive belongs to one object, which frees it once; the bridge that libarchive points to lives as long
// as that object; libarchive's own buffers are used before its next call.

@safe final class TarReader {
    private let archive: OpaquePointer
    private let bridge: TarInput
    private let limits: LayerLimits
    /// The size of the current entry, until its data is read to the end.
    private var unreadSize: Int64?

    /// `source` gives uncompressed bytes.
    init(_ source: ByteSource, limits: LayerLimits) throws {
        try Libarchive.load()
        guard let archive = unsafe archive_read_new() else { preconditionFailure("out of memory for an archive") }
        unsafe self.archive = archive
        self.limits = limits
        bridge = TarInput(source, headerBytesMax: limits.headerBytes)
        try check(unsafe archive_read_support_format_tar(archive))
        try check(unsafe archive_read_support_format_empty(archive))
        // Opening looks at the first block, which must still be in the buffer afterwards.
        try bridge.readAhead(to: PaxHeader.blockBytes)
        let context = unsafe Unmanaged.passUnretained(bridge).toOpaque()
        try check(unsafe archive_read_open(archive, context, nil, readForArchive, nil))
    }

    deinit { _ = unsafe archive_read_free(archive) }

    /// The next entry, or nil at the archive's end. The rest of the entry before is skipped.
    func next() throws -> TarEntry? {
        try unsafe forEachPiece { _, _ in }
        bridge.beginHeader()
        defer { bridge.endHeader() }
        let start = unsafe archive_filter_bytes(archive, 0)
        let pax = try bridge.takePaxHeader(at: Int(start))
        var entry: OpaquePointer?
        let code = unsafe archive_read_next_header(archive, &entry)
        if code == ARCHIVE_EOF, bridge.failure == nil { return nil }
        try check(code)
        guard let entry = unsafe entry else { throw LayerError.damaged(reason: "an entry without a header") }
        guard unsafe archive_read_header_position(archive) == start else {
            throw LayerError.damaged(reason: "an entry has more data than its header declares")
        }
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
    return unsafe Unmanaged<TarInput>.fromOpaque(context).takeUnretainedValue().fill(bytes)
}
