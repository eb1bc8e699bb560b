// Messages for file errors, worded as full Foundation words them: FoundationEssentials has codes and no text.
import FoundationEssentials
import Glibc
import SystemPackage

// Safety: `userInfo` is a constant, and Foundation puts only immutable values into it.

enum FileErrorText {
    /// For the error of a `FileManager` or `Data` call, or of opening a file for reading.
    static func of(_ error: any Error) -> String {
        guard let code = (error as? CocoaError)?.code ?? (error as? Errno).map(readingCode) else { return "\(error)" }
        return "The operation could not be completed. "
            + (reason(code) ?? "(\(CocoaError.errorDomain) error \(code.rawValue).)")
    }

    fileprivate static func reason(_ code: CocoaError.Code) -> String? {
        switch code {
        case .fileNoSuchFile, .fileReadNoSuchFile: "The file doesn’t exist."
        case .fileReadNoPermission, .fileWriteNoPermission: "You don’t have permission."
        case .fileReadInvalidFileName, .fileWriteInvalidFileName: "The file name is invalid."
        case .fileReadCorruptFile: "The file isn’t in the correct format."
        case .fileReadTooLarge: "The item is too large."
        case .fileWriteFileExists: "A file with the same name already exists."
        case .fileWriteOutOfSpace: "There isn’t enough space."
        case .fileWriteVolumeReadOnly: "The volume is read only."
        default: nil
        }
    }

    private static func readingCode(_ errno: Errno) -> CocoaError.Code {
        switch errno {
        case .noSuchFileOrDirectory: .fileReadNoSuchFile
        case .notPermitted, .permissionDenied: .fileReadNoPermission
        case .fileTooLarge: .fileReadTooLarge
        default: .fileReadUnknown
        }
    }
}

/// What `"\(error)"` gives anywhere in the program; otherwise it is a dump of the struct. Not `CustomStringConvertible`:
/// full Foundation, which tests link, declares that conformance.
extension CocoaError: @retroactive TextOutputStreamable {
    func write(to target: inout some TextOutputStream) {
        let reason = FileErrorText.reason(code) ?? "(null)"
        target.write("Error Domain=\(Self.errorDomain) Code=\(code.rawValue) \"\(reason)\"")
        let details = unsafe userInfo
        guard !details.isEmpty else { return }
        let fields = details.map { key, value in
            guard let number = (value as? POSIXError)?.code.rawValue else { return "\(key)=\(value)" }
            return "\(key)=Error Domain=NSPOSIXErrorDomain Code=\(number) \"\(Errno(rawValue: number))\""
        }
        target.write("UserInfo={\(fields.sorted().joined(separator: ", "))}")
    }
}
