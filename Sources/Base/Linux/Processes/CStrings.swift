// Arrays of C strings, as execve and mount calls take them.
import Glibc

// Safety: the copies belong to one object and are freed once, with it.

/// A NULL-terminated array of copies; keep the object as long as `pointers` is used.
@safe package final class CStrings {
    package let pointers: [UnsafePointer<CChar>?]

    /// A NUL would cut a text short silently. The error does not repeat the text, which may be a secret.
    package init(_ texts: [String]) throws(SystemError) {
        guard !texts.contains(where: { $0.utf8.contains(0) }) else {
            throw SystemError(call: "pass", path: "an argument or variable that contains a NUL byte", code: EINVAL)
        }
        unsafe pointers = texts.map { unsafe UnsafePointer(strdup($0)) } + [nil]
    }

    deinit { unsafe pointers.forEach { unsafe free(UnsafeMutablePointer(mutating: $0)) } }
}
