// A private temporary directory for a socket that another program finds by its path.
import Linux

/// Removed with the last reference.
final class SocketDirectory: Sendable {
    let path: String

    /// /tmp comes first: a socket's path must be short, and root's TMPDIR may be closed to the user who runs git.
    init(temporaryDirectory: String?) throws {
        let name = "/weft-ssh-" + String(UInt64.random(in: .min ... .max), radix: 16)
        func make(in parent: String) throws -> String {
            try Kernel.makeDirectory(try FileName(parent + name), at: Kernel.workingDirectory, mode: 0o700)
            return parent + name
        }
        path = try (try? make(in: "/tmp")) ?? make(in: temporaryDirectory ?? "/tmp")
    }

    deinit { try? Kernel.removeTree(try FileName(path)) }

    var socket: String { path + "/" + AgentRelay.socketName }
}
