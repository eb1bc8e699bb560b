// One open file or directory: its metadata, extended attributes and bytes.
import Glibc
package import Linux
import SystemPackage

// Safety: pointers live for one call.

package struct OpenFile {
    private let handle: Handle
    private let folder: [UInt8]
    private let name: [UInt8]

    /// Opened as `name` in `folder`.
    init(_ handle: Handle, folder: [UInt8], name: [UInt8]) {
        self.handle = handle
        self.folder = folder
        self.name = name
    }

    /// Valid while this value is: use it only within a method.
    var descriptor: CInt { handle.raw }

    /// For messages only: made when there is one.
    var place: String { Directory.text(folder, name) }

    package func status() throws(LayerError) -> FileStatus {
        do { return try Kernel.status(of: handle) } catch { throw failure("stat", error.code) }
    }

    /// Bytes read into `buffer`, 0 at the end.
    package func read(into buffer: UnsafeMutableRawBufferPointer) throws(LayerError) -> Int {
        while true {
            let count = unsafe Glibc.read(descriptor, buffer.baseAddress, buffer.count)
            if count >= 0 { return count }
            guard errno == EINTR else { throw failure("read") }
        }
    }

    package func write(_ bytes: UnsafeRawBufferPointer, at offset: Int64) throws(LayerError) {
        var done = 0
        while done < bytes.count {
            let rest = unsafe UnsafeRawBufferPointer(rebasing: bytes[done...])
            let count = unsafe pwrite(descriptor, rest.baseAddress, rest.count, off_t(offset) + off_t(done))
            if count > 0 { done += count } else if errno != EINTR { throw failure("write") }
        }
    }

    package func setSize(_ size: Int64) throws(LayerError) {
        guard ftruncate(descriptor, off_t(size)) == 0 else { throw failure("set the size of") }
    }

    /// Owner first: a change of owner drops the set-user-id bits and security.capability.
    package func setMetadata(
        owner: UInt32, group: UInt32, permissions: UInt32, attributes: [ExtendedAttribute]
    ) throws(LayerError) {
        do { try Kernel.chown(of: handle, FileOwner(uid: owner, gid: group)) } catch {
            throw LayerError(error, action: "change the owner of", path: place)
        }
        do throws(SystemError) { try Kernel.changeMode(of: handle, permissions) } catch {
            throw failure("change the mode of", error.code)
        }
        for attribute in attributes { try set(attribute) }
    }

    package func setModified(_ time: FileTime) throws(LayerError) {
        do { try Kernel.setTimes(of: handle, accessed: nil, modified: time) } catch {
            throw failure("change the time of", error.code)
        }
    }

    func failure(_ action: String, _ code: CInt = errno) -> LayerError {
        .system(action: action, path: place, code: Errno(rawValue: code))
    }
}
