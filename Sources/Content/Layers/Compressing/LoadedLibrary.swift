// A compression library that is loaded at its first use: linking it would slow down every start of the program.
import Glibc

// Safety: the library is never unloaded, and callers give the types that its header declares.

@safe struct LoadedLibrary {
    private let handle: UnsafeMutableRawPointer
    private let file: String

    /// - Parameter package: Debian's, for the error message.
    init(_ file: String, package: String) throws(CompressionError) {
        guard let handle = unsafe dlopen(file, RTLD_LAZY | RTLD_LOCAL) else {
            let reason = unsafe dlerror().map { unsafe String(cString: $0) } ?? "unknown reason"
            throw CompressionError("\(file) can't be loaded (\(reason)): install the package \(package)")
        }
        unsafe self.handle = handle
        self.file = file
    }

    func function<Function>(_ name: String) throws(CompressionError) -> Function {
        guard let address = unsafe dlsym(handle, name) else { throw CompressionError("\(file) has no \(name)") }
        return unsafe unsafeBitCast(address, to: Function.self)
    }
}
