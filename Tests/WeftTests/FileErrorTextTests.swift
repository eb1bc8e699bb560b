// The text of file errors does not depend on full Foundation, which tests link and the program does not.
import Foundation
import SystemPackage
import Testing

@testable import weft

@Suite struct `File error texts` {
    @Test(arguments: [4, 256, 257, 258, 259, 260, 263, 512, 513, 514, 516, 640, 642])
    func `equal those of full Foundation`(code: Int) {
        let error = CocoaError(CocoaError.Code(rawValue: code))
        let reference = NSError(domain: NSCocoaErrorDomain, code: code)
        #expect(FileErrorText.of(error) == reference.localizedDescription)
        #expect("\(error as any Error)" == reference.description)
    }

    @Test func `name the path and the system's error`() {
        let details: [String: Any] = ["NSFilePath": "/a", "NSUnderlyingError": POSIXError(.ENOTDIR)]
        let text = "\(CocoaError(.fileWriteUnknown, userInfo: details) as any Error)"
        #expect(
            text.hasSuffix(
                #"{NSFilePath=/a, NSUnderlyingError=Error Domain=NSPOSIXErrorDomain Code=20 "Not a directory"}"#))
    }

    @Test func `say that a ledger copy is missing`() {
        let path = FilePath("/nonexistent/\(UUID().uuidString)")
        let error = #expect(throws: UsageError.self) { try LedgerCopyReader(path) }
        #expect(
            error?.description == "\(path) can't be read: The operation could not be completed. The file doesn’t exist."
        )
    }
}
