// Results on standard output: nothing else goes there in commands that scripts read.
import CommandSupport
import FoundationEssentials
import Glibc
import SystemPackage

enum Output {
    static func line(_ text: String) { print(text + "\n") }

    static func print(_ text: String) { print(bytes: text.utf8) }

    /// Ends the program when nobody can have the result.
    static func print(bytes: some Sequence<UInt8>) {
        do { _ = try FileDescriptor.standardOutput.writeAll(bytes) } catch {
            // Who closed the pipe has what was wanted.
            if error as? Errno != .brokenPipe { Failure.print("cannot write to standard output: \(error)") }
            exit(1)
        }
    }
}

enum JSONText {
    /// Indented, members in order of their names.
    static func of(_ value: some Encodable) throws -> String {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.prettyPrinted, .sortedKeys, .withoutEscapingSlashes]
        return String(decoding: try encoder.encode(value), as: UTF8.self)
    }
}
