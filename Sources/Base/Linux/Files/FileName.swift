// A name or path as the kernel sees it: bytes without NUL, not necessarily UTF-8.
import Glibc

// Safety: bytes are copied into a buffer that was sized for them.

/// Linux names are bytes: files whose names are not UTF-8 must survive a copy.
package struct FileName: Hashable, Sendable, ExpressibleByStringLiteral {
    /// For calls that then mean the handle itself.
    package static let empty: FileName = ""
    package static let itself: FileName = "."
    package static let parent: FileName = ".."

    /// With the final NUL, ready for a system call.
    package let bytes: [CChar]

    package init(stringLiteral literal: StaticString) { bytes = Array(literal.description.utf8CString) }

    /// Names are untrusted input, and a NUL would cut one short silently.
    package init(_ text: String) throws(SystemError) {
        if text.utf8.contains(0) { throw SystemError(call: "use the name", path: text, code: EINVAL) }
        bytes = Array(text.utf8CString)
    }

    package init(_ text: Substring) throws(SystemError) { try self.init(String(text)) }

    package init(bytes content: [UInt8]) throws(SystemError) {
        self.init(unchecked: content)
        if content.contains(0) { throw SystemError(call: "use the name", name: self, code: EINVAL) }
    }

    /// `content` must hold no NUL.
    package init(content: some Sequence<CChar>) { bytes = content + [0] }

    /// The same, in one allocation.
    init(unchecked content: [UInt8]) {
        bytes = unsafe [CChar](unsafeUninitializedCapacity: content.count + 1) { buffer, count in
            unsafe content.withUnsafeBytes { unsafe UnsafeMutableRawBufferPointer(buffer).copyMemory(from: $0) }
            unsafe buffer.initializeElement(at: content.count, to: 0)
            count = content.count + 1
        }
    }

    package var isEmpty: Bool { bytes.count == 1 }
    package var isAbsolute: Bool { bytes[0] == 47 }

    /// Without the final NUL.
    package var content: [UInt8] { bytes.dropLast().map { UInt8(bitPattern: $0) } }

    /// For messages and patterns; bytes that are not UTF-8 are replaced.
    package var text: String { String(decoding: bytes.dropLast().lazy.map { UInt8(bitPattern: $0) }, as: UTF8.self) }

    /// The path's parts, without empty ones and `.`.
    package var components: [FileName] {
        bytes.dropLast().split(separator: 47).filter { !($0.count == 1 && $0.first == 46) }.map {
            FileName(content: $0)
        }
    }

    package static func < (left: FileName, right: FileName) -> Bool {
        left.bytes.lexicographicallyPrecedes(right.bytes) { UInt8(bitPattern: $0) < UInt8(bitPattern: $1) }
    }
}
