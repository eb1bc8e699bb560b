// The time of a folder that something is put into: the moment at which a step ran is no part of its result.
import Linux

struct DirectoryTime {
    private let folder: Handle
    private let before: FileStatus

    /// Before the folder changes.
    init(of folder: Handle) throws(SystemError) {
        before = try Kernel.status(of: folder)
        self.folder = folder
    }

    /// After it: the folder is as new as what was put into it, and no older than it was.
    func settle(with modified: FileTime) throws(SystemError) {
        try Kernel.setTimes("", at: folder, accessed: before.accessed, modified: max(before.modified, modified))
    }
}

extension FileTime {
    /// Of what nothing gives a time: equal steps give equal layers, whenever they run.
    static let fixed = FileTime(seconds: 0)
}
