// A program to start: where it is, what it is given, and how it is tied to this process.
// `environ` is a variable of C: it is read, never written, here or elsewhere in this program.
@unsafe @preconcurrency import Glibc

// Safety: a path is passed to access(2) for the length of the call only; variables are copied at once.

package struct Command: Sendable {
    package enum Attachment: Sendable {
        /// In our process group: it may use the terminal, and gets its ctrl-C.
        case sameGroup
        /// In a process group of its own: whoever started it ends it.
        case ownGroup
        /// The same, and the kernel kills it when the thread that started it ends, however that happens (PR_SET_PDEATHSIG).
        case boundToThread
    }

    /// The program's path, then its arguments.
    package var arguments: [String]
    /// `NAME=value`; it inherits no other variable.
    package var environment: [String]
    package var attachment: Attachment
    /// Whether it runs in the user and mount namespaces of a rootless weft, as their root. Other programs run outside, as
    /// the user.
    package var sharesNamespaces = false

    package init(_ arguments: [String], environment: [String], _ attachment: Attachment) {
        self.arguments = arguments
        self.environment = environment
        self.attachment = attachment
    }

    /// A program of the user's, which gets this process's variables and `variables`. A name without a slash is looked up in
    /// its PATH, or in /bin and /usr/bin where it has none.
    package init(user program: String, _ arguments: [String], variables: [String: String] = [:]) throws(CommandError) {
        let kept = Self.inheritedEnvironment().filter { variables[String($0.prefix { $0 != "=" })] == nil }
        let environment = kept + variables.map { "\($0)=\($1)" }.sorted()
        let searchPath = Self.searchPath(of: environment) ?? "/bin:/usr/bin"
        guard let path = program.contains("/") ? program : Self.find(program, in: searchPath) else { throw .notFound }
        self.init([path] + arguments, environment: environment, .sameGroup)
    }

    /// The first executable file `name` in the directories of a PATH. Relative ones are skipped: a project's directory must
    /// not bring its own git.
    package static func find(_ name: String, in searchPath: String) -> String? {
        searchPath.split(separator: ":").lazy.filter { $0.hasPrefix("/") }.map { "\($0)/\(name)" }.first { path in
            var status = stat()
            return unsafe access(path, X_OK) == 0 && stat(path, &status) == 0 && status.st_mode & S_IFMT == S_IFREG
        }
    }

    package static func searchPath(of environment: [String]) -> String? {
        environment.first { $0.hasPrefix("PATH=") }.map { String($0.dropFirst(5)) }
    }

    /// The variables of this process, `NAME=value`.
    package static func inheritedEnvironment() -> [String] {
        var variables: [String] = []
        var next = unsafe environ
        while let variable = unsafe next.pointee {
            variables.append(unsafe String(cString: variable))
            unsafe next += 1
        }
        return variables
    }
}
