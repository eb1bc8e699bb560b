// Errors for people: on standard error, with the word `Error:` in front.
import SystemPackage

package enum Failure {
    package static func print(_ text: String) { note("Error: " + text) }

    /// A line for people that is no result.
    package static func note(_ text: String) { write(text + "\n") }

    /// What can't be written is lost: a full disk under a log ends nothing.
    package static func write(_ text: String) { _ = try? FileDescriptor.standardError.writeAll(text.utf8) }
}

/// A fault that the command line itself finds.
package struct UsageError: Error, CustomStringConvertible {
    package let description: String

    package init(_ description: String) { self.description = description }
}
