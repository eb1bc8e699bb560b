// How the sandbox starts programs of the host: in a process group of their own, with none of the user's variables.
import CLinux
import Linux

// Safety: a descriptor array is passed to poll for the length of the call only.

extension ChildProcess {
    static let systemPath = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

    /// Both outputs are pipes. For a program in the background `errors` is `.lossyPipe`, as it is read only for `complaint`.
    convenience init(system arguments: [String], input: Handle? = nil, errors: Stream = .pipe) throws {
        var command = Command(arguments, environment: ["PATH=" + Self.systemPath, "HOME=/"], .ownGroup)
        command.sharesNamespaces = true
        try self.init(command, input: input, output: .pipe, errors: errors)
    }

    /// Runs a short command to its end and gives its exit code and what it wrote, both outputs together; a command
    /// that takes longer than `limit` is killed.
    static func run(_ arguments: [String], limit: Duration = .seconds(10)) throws -> (code: Int32, text: String) {
        var written: [UInt8] = []
        let end = try ChildProcess(system: arguments).watch(timeout: limit) { _, bytes in
            if written.count < Kernel.chunkBytes { written += bytes }
        }
        return (end.status.code, String(decoding: written, as: UTF8.self))
    }

    /// What an ended process wrote as errors, in one line.
    var complaint: String {
        guard let errors, unsafe linux_wait_readable([errors.raw], 1, 0) != 0,
            let bytes = try? Kernel.readChunk(errors, count: 4096)
        else { return "" }
        return String(decoding: bytes, as: UTF8.self).split(separator: "\n").joined(separator: "; ")
    }
}
