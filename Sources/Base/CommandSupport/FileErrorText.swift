// Messages for file errors: FoundationEssentials has codes and no text.
import FoundationEssentials
import Glibc
import SystemPackage

// Safety: `userInfo` is a constant, and Foundation puts only immutable values into it.

package enum FileErrorText {
    /// The reason without the path, for the error of a `FileManager`, `Data` or `FileDescriptor` call.
    package static func of(_ error: any Error) -> String {
        guard let error = error as? CocoaError else { return "\(error)" }
        let details = unsafe error.userInfo
        if let cause = details["NSUnderlyingError"] as? POSIXError { return "\(Errno(rawValue: cause.code.rawValue))" }
        return reason(error.code)
    }

    /// Worded like `strerror`.
    private static func reason(_ code: CocoaError.Code) -> String {
        switch code {
        case .fileNoSuchFile, .fileReadNoSuchFile: "No such file or directory"
        case .fileReadNoPermission, .fileWriteNoPermission: "Permission denied"
        case .fileReadInvalidFileName, .fileWriteInvalidFileName: "Invalid file name"
        case .fileReadCorruptFile: "Invalid file format"
        case .fileReadTooLarge: "File too large"
        case .fileWriteFileExists: "File exists"
        case .fileWriteOutOfSpace: "No space left on device"
        case .fileWriteVolumeReadOnly: "Read-only file system"
        default: "File operation failed (code \(code.rawValue))"
        }
    }
}

/// What `"\(error)"` gives anywhere in the program; otherwise it is a dump of the struct. Not `CustomStringConvertible`:
/// full Foundation, which tests link, declares that conformance.
extension CocoaError: @retroactive TextOutputStreamable {
    func write(to target: inout some TextOutputStream) {
        let details = unsafe userInfo
        if let path = details["NSFilePath"] { target.write("\(path): ") }
        target.write(FileErrorText.of(self))
    }
}
