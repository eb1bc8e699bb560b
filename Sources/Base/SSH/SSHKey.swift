// A private key file, as `--ssh-key` names it.
import Glibc
import Linux

struct SSHKey: Sendable {
    /// ssh-add's limit.
    static let bytesMax = 1 << 20

    let path: String
    let bytes: [UInt8]
    var passphrase: String?

    /// `PATH` or `file://PASSPHRASE@PATH`. The passphrase ends at the first `@`, as in werf, or else at the first one
    /// that a file follows.
    init(argument: String, host: SSHHost) throws(SSHAgentError) {
        guard argument.hasPrefix("file://") else {
            try self.init(argumentPath: host.expanding(argument))
            return
        }
        let text = argument.dropFirst("file://".count)
        let splits = text.indices.filter { text[$0] == "@" }.map {
            (passphrase: String(text[..<$0]), path: host.expanding(String(text[text.index(after: $0)...])))
        }
        guard let split = splits.first(where: { Self.exists($0.path) }) ?? splits.last else {
            try self.init(argumentPath: String(text))
            return
        }
        try self.init(argumentPath: split.path)
        passphrase = split.passphrase.isEmpty ? nil : split.passphrase
    }

    /// What names no file may be a passphrase or the key itself, so no error repeats it.
    private init(argumentPath path: String) throws(SSHAgentError) {
        guard Self.exists(path) else {
            throw SSHAgentError("--ssh-key: no such file; write PATH or file://PASSPHRASE@PATH")
        }
        try self.init(path: path)
    }

    init(path: String) throws(SSHAgentError) {
        self.path = path
        do {
            // Without O_NONBLOCK, opening a FIFO that has no writer would hang. `<(command)` is a pipe that has one.
            let file = try Kernel.open(try FileName(path), flags: O_RDONLY | O_NONBLOCK)
            _ = fcntl(file.raw, F_SETFL, O_RDONLY)
            bytes = try Kernel.readAll(file, limit: Self.bytesMax)
        } catch {
            throw SSHAgentError("cannot read the SSH key \(path): \(SystemError.text(error.code))")
        }
        guard text.contains("PRIVATE KEY-----") else {
            throw SSHAgentError("\(path) is not a private SSH key in OpenSSH or PEM format")
        }
    }

    static func exists(_ path: String) -> Bool { (try? Kernel.open(try FileName(path), flags: Kernel.pathOnly)) != nil }

    private var text: String { String(decoding: bytes, as: UTF8.self) }

    /// PEM says so in a header. OpenSSH's format begins with its cipher, here "none" in base64 (PROTOCOL.key).
    var isEncrypted: Bool {
        let text = text
        guard text.contains("BEGIN OPENSSH PRIVATE KEY") else {
            return text.contains("Proc-Type: 4,ENCRYPTED") || text.contains("BEGIN ENCRYPTED PRIVATE KEY")
        }
        return text.contains("b3BlbnNzaC1rZXktdjEA") && !text.contains("b3BlbnNzaC1rZXktdjEAAAAABG5vbmU")
    }

    /// OpenSSH refuses a key with carriage returns, with spaces at the end of a line or without a last line feed, as CI
    /// variables often give it.
    var normalized: [UInt8] {
        text.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline).flatMap { line in
            line.dropLast(line.reversed().prefix(while: \.isWhitespace).count).utf8 + [UInt8(ascii: "\n")]
        }
    }
}
