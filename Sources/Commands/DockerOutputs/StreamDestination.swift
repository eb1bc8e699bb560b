// Where one stream of bytes goes: standard output, a pipe or device, or a file that appears whole or not at all.
import Glibc
import Linux
import SystemPackage

// Safety: bytes are written within the call that gives them.

typealias ByteSink = (UnsafeRawBufferPointer) throws -> Void

enum StreamDestination: Hashable, Sendable, CustomStringConvertible {
    case standardOutput
    /// Another descriptor of this process. A file behind it is open in the shell, and must be neither replaced nor removed.
    case descriptor(CInt)
    case file(FilePath)

    init(path: String) {
        let standard: [String: CInt] = ["/dev/stdout": STDOUT_FILENO, "/dev/stderr": STDERR_FILENO]
        let prefix = ["/dev/fd/", "/proc/self/fd/"].first(where: path.hasPrefix)
        switch standard[path] ?? prefix.flatMap({ CInt(path.dropFirst($0.count)) }) {
        case STDOUT_FILENO?: self = .standardOutput
        case let number?: self = .descriptor(number)
        case nil: self = .file(FilePath(path))
        }
    }

    var description: String {
        switch self {
        case .standardOutput: "standard output"
        case .descriptor(let number): "/dev/fd/\(number)"
        case .file(let path): path.string
        }
    }

    /// Missing parent directories are created.
    func write(_ body: (@escaping ByteSink) async throws -> Void) async throws {
        switch self {
        case .standardOutput: try await unsafe body(Self.sink(.standardOutput, description))
        case .descriptor(let number): try await unsafe body(Self.sink(FileDescriptor(rawValue: number), description))
        case .file(let path): try await unsafe write(to: path, body)
        }
    }

    private func write(to path: FilePath, _ body: (@escaping ByteSink) async throws -> Void) async throws {
        if let kind = try path.resolvedKind(), kind != .regular {
            let handle = try Kernel.open(FileName(path.string), flags: O_WRONLY)
            defer { withExtendedLifetime(handle) {} }
            return try await unsafe body(Self.sink(handle.descriptor, description))
        }
        try path.removingLastComponent().createDirectory()
        // A symbolic link stays, and leads to the new file.
        let file = try AtomicFile((try? Kernel.realPath(path)) ?? path, mode: 0o644, durability: .content)
        try await unsafe body { try unsafe file.append($0) }
        try file.commit()
    }

    func write(_ bytes: [UInt8]) async throws {
        try await unsafe write { sink in try unsafe bytes.withUnsafeBytes { try unsafe sink($0) } }
    }

    /// Its errors are `SystemError`s. The caller keeps `descriptor` open.
    static func sink(_ descriptor: FileDescriptor, _ name: String) -> ByteSink {
        { bytes in
            do { try unsafe descriptor.writeAll(bytes) } catch let code as Errno {
                throw SystemError(call: "write to", path: name, code: code.rawValue)
            }
        }
    }
}

extension FilePath {
    /// What is there, behind symbolic links; nil for nothing.
    func resolvedKind() throws(SystemError) -> FileStatus.Kind? {
        do {
            return try Kernel.status(of: Kernel.open(FileName(isEmpty ? "." : string), flags: Kernel.pathOnly)).kind
        } catch {
            guard error.reason == .noSuchFileOrDirectory else { throw error }
            return nil
        }
    }

    /// With its parents, unless it is there.
    func createDirectory() throws(SystemError) {
        if try resolvedKind() == nil { _ = try Kernel.ensureDirectoryAndParents(self, mode: 0o755) }
    }
}
