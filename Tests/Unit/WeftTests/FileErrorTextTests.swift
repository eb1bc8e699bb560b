// File errors give the path and the system's reason, never a Foundation error domain.
import Foundation
import SystemPackage
import Testing

@testable import CommandSupport
@testable import MeshAdmin

@Suite struct `File error texts` {
    @Test(arguments: [
        (4, "No such file or directory"), (256, "File operation failed (code 256)"), (257, "Permission denied"),
        (258, "Invalid file name"), (259, "Invalid file format"), (260, "No such file or directory"),
        (263, "File too large"), (512, "File operation failed (code 512)"), (513, "Permission denied"),
        (514, "Invalid file name"), (516, "File exists"), (640, "No space left on device"),
        (642, "Read-only file system"),
    ])
    func `give a reason for each code`(code: Int, reason: String) {
        let error = CocoaError(CocoaError.Code(rawValue: code))
        #expect(FileErrorText.of(error) == reason)
        #expect("\(error as any Error)" == reason)
    }

    @Test func `name the path and the system's error`() {
        let details: [String: Any] = ["NSFilePath": "/a", "NSUnderlyingError": POSIXError(.ENOTDIR)]
        let text = "\(CocoaError(.fileWriteUnknown, userInfo: details) as any Error)"
        #expect(text == "/a: Not a directory")
    }

    @Test func `say that a ledger copy is missing`() {
        let path = FilePath("/nonexistent/\(UUID().uuidString)")
        let error = #expect(throws: UsageError.self) { try LedgerCopyReader(path) }
        #expect(error?.description == "cannot read \(path): No such file or directory")
    }
}
