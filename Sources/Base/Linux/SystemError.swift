// A failed system call, as a sentence.
import Glibc
package import SystemPackage

// Safety: strerror's text is copied at once.

package struct SystemError: Error, CustomStringConvertible, Equatable {
    /// What was being done, as `open` or `mount`.
    package let call: String
    /// Kept as bytes: callers that expect the failure pay for no text.
    package let name: FileName
    /// errno(3), positive.
    package let code: Int32
    /// The limit of rootless builds that caused it.
    package var limit: String?

    package init(call: String, name: FileName, code: Int32) {
        self.call = call
        self.name = name
        self.code = code
    }

    package init(call: String, path: String, code: Int32) {
        self.init(call: call, name: FileName(content: path.utf8.map { CChar(bitPattern: $0) }), code: code)
    }

    package var path: String { name.text }
    package var reason: Errno { Errno(rawValue: code) }

    package var description: String { "\(call) \(name.isEmpty ? "(open file)" : path): \(limit ?? Self.text(code))" }

    func limited(by limit: String?) -> SystemError {
        var error = self
        error.limit = limit
        return error
    }

    package static func text(_ code: Int32) -> String {
        guard let text = unsafe strerror(code) else { return "error \(code)" }
        return unsafe String(cString: text)
    }
}
