// What the host would refuse after the build, found before it.
import CommandSupport
import Glibc
import Linux
import Publishing
import SystemPackage

// Safety: a path is passed to access(2) for the length of the call only.

enum DestinationChecks {
    /// Changes nothing.
    static func run(_ request: OutputRequest, isTerminal: Bool) throws(UsageError) {
        if isTerminal, request.outputs.contains(where: { $0.stream == .standardOutput }) {
            throw UsageError("an archive is not written to a terminal: add dest=FILE, or redirect standard output")
        }
        // Inherited descriptors lack close-on-exec, and all that weft opens itself have it.
        for case .descriptor(let number) in request.streams where fcntl(number, F_GETFD) != 0 {
            throw UsageError("/dev/fd/\(number) was not opened for weft: redirect it, or specify a file")
        }
        for output in request.outputs {
            if case .file(let path)? = output.stream { try checkFile(path, of: "--output", createsParents: true) }
            guard let path = output.directory else { continue }
            try checkDirectory(path, of: "--output", mayBeCreated: true)
            guard output.kind.isImage else { continue }
            do { try OCILayout.check(path) } catch { throw UsageError("--output: \(error)") }
        }
        for case (let flag, .file(let path)?) in [
            ("--iidfile", request.imageIDFile), ("--metadata-file", request.metadataFile),
        ] {
            try checkFile(path, of: flag, createsParents: false)
        }
    }

    private static func checkFile(_ path: FilePath, of flag: String, createsParents: Bool) throws(UsageError) {
        switch try kind(of: path, flag) {
        case .directory?: throw UsageError("\(flag): \(path) is a directory: specify a file")
        case .regular?, nil: try checkDirectory(path.removingLastComponent(), of: flag, mayBeCreated: createsParents)
        default: break
        }
    }

    private static func checkDirectory(_ path: FilePath, of flag: String, mayBeCreated: Bool) throws(UsageError) {
        switch try kind(of: path, flag) {
        case .directory?:
            let name = path.isEmpty ? "." : path.string
            guard unsafe access(name, W_OK | X_OK) != 0 else { return }
            let reason = SystemError.text(errno)
            throw UsageError("\(flag): the directory \(name) can't be written to (\(reason)): choose another")
        case nil:
            guard mayBeCreated, path.lastComponent != nil else {
                throw UsageError("\(flag): the directory \(path) does not exist: create it")
            }
            try checkDirectory(path.removingLastComponent(), of: flag, mayBeCreated: true)
        default: throw UsageError("\(flag): \(path) is not a directory: remove it, or choose another destination")
        }
    }

    private static func kind(of path: FilePath, _ flag: String) throws(UsageError) -> FileStatus.Kind? {
        do { return try path.resolvedKind() } catch {
            throw UsageError("\(flag): \(error): choose another destination")
        }
    }
}
