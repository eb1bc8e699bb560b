// Removing a file and listing a folder: the calls of this module that SystemPackage doesn't have.
import Glibc
import SystemPackage

// Safety: C strings and the folder's stream live as long as the call.
enum FileSystemCall {
    static func remove(_ path: FilePath) throws(Errno) {
        let result = unsafe path.withPlatformString { unsafe unlink($0) }
        if result != 0 { throw Errno(rawValue: errno) }
    }

    /// Names in `folder`, at most `countMax` and in no order; none when it can't be read.
    static func names(in folder: FilePath, countMax: Int) -> [String] {
        guard let stream = unsafe folder.withPlatformString({ unsafe opendir($0) }) else { return [] }
        defer { unsafe closedir(stream) }
        var names: [String] = []
        while let entry = unsafe readdir(stream) {
            guard names.count < countMax else { break }
            names.append(unsafe name(of: entry))
        }
        return names
    }

    private static func name(of entry: UnsafeMutablePointer<dirent>) -> String {
        guard let offset = MemoryLayout<dirent>.offset(of: \.d_name) else { return "" }
        let start = unsafe UnsafeRawPointer(entry).advanced(by: offset)
        return unsafe String(cString: start.assumingMemoryBound(to: CChar.self))
    }
}
