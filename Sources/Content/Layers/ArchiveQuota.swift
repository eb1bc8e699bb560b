// Enforces `LayerLimits` on the entries of one archive while it is unpacked.
import Linux

/// An archive is untrusted input. The quota counts its entries, hard links and bytes, and throws `LayerError.exceeded`
/// for the first entry that goes beyond a limit.
struct ArchiveQuota {
    private let limits: LayerLimits
    private var pendingBytes: Int64 = 0
    private(set) var entryCount: Int64 = 0
    private var hardLinkCount: Int64 = 0
    private var fileBytes: Int64 = 0

    init(_ limits: LayerLimits) { self.limits = limits }

    mutating func count(_ entry: TarEntry) throws(LayerError) {
        entryCount += 1
        try require(entryCount <= limits.entries, "the number of entries", limits.entries, entry)
        try require(entry.path.count <= limits.pathBytes, "the length of a path", Int64(limits.pathBytes), entry)
        switch entry.kind {
        case .hardLink(let target):
            hardLinkCount += 1
            try require(hardLinkCount <= limits.hardLinks, "the number of hard links", limits.hardLinks, entry)
            try require(target.count <= limits.pathBytes, "the length of a link", Int64(limits.pathBytes), entry)
        case .symbolicLink(let target):
            try require(target.count <= limits.pathBytes, "the length of a link", Int64(limits.pathBytes), entry)
        case .regular:
            // Not the sum at first: it could overflow.
            let rest = limits.archiveBytes - fileBytes
            try require(
                entry.size >= 0 && entry.size <= rest, "the size of its files in bytes", limits.archiveBytes, entry)
            fileBytes += entry.size
        case .directory, .fifo, .character, .block: break
        }
    }

    func checkLengths(of names: [[UInt8]]) throws(LayerError) {
        if let long = names.first(where: { $0.count > limits.nameBytes }) {
            throw LayerError.exceeded(
                limit: "the length of a name", allowed: Int64(limits.nameBytes), entry: PathText.printable(long))
        }
    }

    /// Bounds what is kept in memory until the archive's end.
    mutating func countPending(_ byteCount: Int, at path: [UInt8]) throws(LayerError) {
        pendingBytes += Int64(byteCount)
        guard pendingBytes <= limits.pendingBytes else {
            throw .exceeded(
                limit: "the total length of its directory paths in bytes", allowed: limits.pendingBytes,
                entry: PathText.printable(path))
        }
    }

    private func require(
        _ isWithin: Bool, _ limit: String, _ allowed: Int64, _ entry: TarEntry
    ) throws(LayerError) {
        guard isWithin else {
            throw .exceeded(limit: limit, allowed: allowed, entry: PathText.printable(entry.path))
        }
    }
}
