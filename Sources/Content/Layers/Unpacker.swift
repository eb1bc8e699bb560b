// Places the entries of an archive inside one directory, whatever they say.
import CLinux
import Glibc
import Linux
import SystemPackage

/// Names are resolved inside `root` by the kernel (openat2 with RESOLVE_IN_ROOT): neither `..`, nor an absolute name,
/// nor a link made by an earlier entry leads out of it. A name whose own `..` climb above the top is refused.
///
/// Devices are made as other engines make them: the directory of layers is closed to everybody but root, and a container's
/// device rules decide what may be opened; only 0/0, which overlayfs reads as "removed", is refused.
final class Unpacker {
    enum Form: Equatable {
        /// OCI layer to overlay upper: whiteouts become devices 0/0 and opaque marks attributes.
        case layer
        /// A plain archive; all files get `owner` if there is one.
        case plain(owner: FileOwner?)
    }

    /// What a directory's time will be.
    private struct PendingTime {
        let time: FileTime
        /// What it was, for a directory that was there and that no entry describes: it may bear a link's name, and stays
        /// untouched when nothing in it has changed.
        let before: FileTime?
    }

    let root: Directory
    let form: Form
    let checkpoint: Checkpoint
    var quota: ArchiveQuota
    /// The directory of the entry before, since entries of one directory stand together.
    var lastParent: (path: [UInt8], directory: Directory)?
    /// Directories that entries lie in and no entry describes.
    var implied: Set<[UInt8]> = []
    var omittedDevices = OmittedDevices()
    private var pendingTimes: [[UInt8]: PendingTime] = [:]
    private var pendingACLs: [[UInt8]: ExtendedAttribute] = [:]

    init(root: Directory, form: Form, limits: LayerLimits, checkpoint: @escaping Checkpoint) {
        self.root = root
        self.form = form
        quota = ArchiveQuota(limits)
        self.checkpoint = checkpoint
    }

    /// Unpacks all entries and returns their count. The caller reads whatever follows the last entry.
    func run(_ reader: TarReader) throws -> Int64 {
        while let entry = try reader.next() {
            try checkpoint()
            try quota.count(entry)
            try place(entry, reader)
        }
        lastParent = nil
        for (path, acl) in pendingACLs.sorted(by: { $0.key.precedes($1.key) }) {
            try root.inside(path, followingLast: false)?.file().set(acl)
        }
        try setPendingTimes()
        return quota.entryCount
    }

    /// Writing into a directory changes its time, so directories get theirs at the end.
    func setTimeLater(_ path: [UInt8], _ time: FileTime, before: FileTime? = nil) throws(LayerError) {
        let pending = PendingTime(time: time, before: before)
        if pendingTimes.updateValue(pending, forKey: path) == nil { try quota.countPending(path.count, at: path) }
    }

    /// A default ACL is set at the end. Otherwise the entries inside the directory would inherit ACLs that the
    /// archive does not give them.
    func setDefaultACLLater(_ path: [UInt8], of entry: TarEntry) throws(LayerError) {
        let acl = entry.attributes.first { $0.name == ExtendedAttribute.defaultACL }
        pendingACLs[path] = acl
        try quota.countPending(acl?.value.count ?? 0, at: path)
    }

    /// An archive that is unpacked in two builds gives the same both times: a directory that it doesn't describe is as new
    /// as the first entry in it, and no older than it was.
    func keepTime(of directory: Directory, at path: [UInt8], for entry: TarEntry) throws(LayerError) {
        guard !isLayer, pendingTimes[path] == nil else { return }
        let before = try directory.status().modified
        try setTimeLater(path, max(before, entry.modified), before: before)
    }

    func setPendingTimes() throws {
        // In a fixed order: through links, two paths may name one directory.
        for (path, pending) in pendingTimes.sorted(by: { $0.key.precedes($1.key) }) {
            try checkpoint()
            // A later entry may have put something else there: then there is no time to set.
            guard let directory = try root.inside(path, followingLast: pending.before != nil) else { continue }
            if let before = pending.before, try directory.status().modified == before { continue }
            try directory.file().setModified(pending.time)
        }
    }
}
