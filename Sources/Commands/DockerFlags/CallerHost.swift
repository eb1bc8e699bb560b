// What the meaning of docker's flags depends on beside their text.
package import Images

package struct CallerHost: Sendable {
    let environment: [String: String]
    let platform: Platform
    /// Takes an absolute path, and follows links.
    let isDirectory: @Sendable (String) -> Bool
    private let workingDirectory: String

    /// - Parameter workingDirectory: absolute.
    package init(
        environment: [String: String], workingDirectory: String, platform: Platform,
        isDirectory: @escaping @Sendable (String) -> Bool
    ) {
        self.environment = environment
        self.workingDirectory = workingDirectory
        self.platform = platform
        self.isDirectory = isDirectory
    }

    /// Nil when the variable is unset or empty.
    func setting(_ name: String) -> String? { environment[name].flatMap { $0.isEmpty ? nil : $0 } }

    /// `..` stays, since after a link it does not undo the name before it. As in docker, `~` is an ordinary name.
    func absolute(_ path: String) -> String {
        let whole = path.utf8.first == UInt8(ascii: "/") ? path : workingDirectory + "/" + path
        let names = whole.unicodeScalars.split(separator: "/").map { String($0) }
        return "/" + names.filter { $0 != "." }.joined(separator: "/")
    }
}
