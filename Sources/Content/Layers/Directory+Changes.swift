// Making, linking and removing the files of a layer, with errors that name them.
import Glibc
package import Linux
import SystemPackage

extension Directory {
    /// False when something bears the name already.
    @discardableResult
    package func makeDirectory(_ name: [UInt8], permissions: UInt32 = 0o700) throws(LayerError) -> Bool {
        do { return try Kernel.makeDirectoryIfAbsent(FileName(bytes: name), at: handle, mode: permissions) } catch {
            throw failure("create directory", name, error)
        }
    }

    package func makeSymbolicLink(_ name: [UInt8], to target: [UInt8]) throws(LayerError) {
        do { try Kernel.makeSymbolicLink(FileName(bytes: name), at: handle, to: FileName(bytes: target)) } catch {
            throw failure("create link", name, error)
        }
    }

    /// A second name, `name` here, for `other` in `directory`; links are linked, not followed.
    package func makeHardLink(_ name: [UInt8], to other: [UInt8], in directory: Directory) throws(LayerError) {
        do {
            try Kernel.link(FileName(bytes: other), at: directory.handle, to: FileName(bytes: name), newAt: handle)
        } catch { throw failure("link", name, error) }
    }

    /// A device or a named pipe.
    package func makeNode(
        _ name: [UInt8], _ kind: FileStatus.Kind, permissions: UInt32, device: DeviceNumber
    ) throws(LayerError) {
        do { try Kernel.makeNode(FileName(bytes: name), at: handle, kind, mode: permissions, device: device) } catch {
            throw failure("create device or pipe", name, error)
        }
    }

    /// overlayfs's mark that `name` is removed from what lies below.
    package func makeWhiteout(_ name: [UInt8]) throws(LayerError) {
        try makeNode(name, .character, permissions: 0, device: .whiteout)
    }

    /// Creates a new file.
    package func makeFile(_ name: [UInt8]) throws(LayerError) -> OpenFile {
        do {
            return OpenFile(
                try Kernel.makeFile(FileName(bytes: name), at: handle, access: O_RDWR), folder: place, name: name)
        } catch { throw failure("create file", name, error) }
    }

    /// Opens a regular file to read.
    package func openFile(_ name: [UInt8]) throws(LayerError) -> OpenFile {
        do {
            let file = try Kernel.open(FileName(bytes: name), at: handle, flags: O_RDONLY | O_NOFOLLOW | O_NONBLOCK)
            return OpenFile(file, folder: place, name: name)
        } catch { throw failure("open", name, error) }
    }

    package func target(ofLink name: [UInt8], atMost bytesMax: Int) throws(LayerError) -> [UInt8] {
        let target: [UInt8]
        do { target = try Kernel.linkTarget(FileName(bytes: name), at: handle) } catch {
            throw failure("read link", name, error)
        }
        guard target.count <= bytesMax else {
            throw .exceeded(limit: "the length of a link's target", allowed: Int64(bytesMax), entry: text(name))
        }
        return target
    }

    /// Puts on the disk all that anybody wrote to this directory's file system.
    package func syncFileSystem() throws(LayerError) {
        do { try handle.syncFileSystem() } catch {
            throw failure("sync the file system of", [], error)
        }
    }

    /// Replaces a file that has the name.
    package func move(_ other: [UInt8], from directory: Directory, to name: [UInt8]) throws(LayerError) {
        do {
            try Kernel.rename(FileName(bytes: other), to: FileName(bytes: name), at: directory.handle, newAt: handle)
        } catch { throw failure("move a file to", name, error) }
    }

    package func remove(_ name: [UInt8]) throws(LayerError) {
        do { try Kernel.remove(FileName(bytes: name), at: handle) } catch { throw failure("remove", name, error) }
    }

    /// Removes `name` with all below it; nothing there is no error.
    package func removeTree(_ name: [UInt8]) throws(LayerError) {
        do { try TreeRemoval.remove(name, in: handle) } catch {
            throw .system(action: "remove", path: text(error.path), code: error.code)
        }
    }

    package func setModified(of name: [UInt8], to time: FileTime) throws(LayerError) {
        do { try Kernel.setTimes(FileName(bytes: name), at: handle, accessed: nil, modified: time) } catch {
            throw failure("change the time of", name, error)
        }
    }

    /// Owner, permissions and time of a node or link that has no descriptor.
    package func setMetadata(
        of name: [UInt8], owner: UInt32, group: UInt32, permissions: UInt32?, modified: FileTime
    ) throws(LayerError) {
        var action = "change the owner of"
        do {
            let name = try FileName(bytes: name)
            try Kernel.chown(name, at: handle, FileOwner(uid: owner, gid: group))
            action = "change the mode of"
            if let permissions { try Kernel.changeMode(name, at: handle, permissions) }
            action = "change the time of"
            try Kernel.setTimes(name, at: handle, accessed: nil, modified: modified)
        } catch { throw failure(action, name, error) }
    }
}
