// The variables that `--env-file` and `--env` give a container, by docker's rules.
import CommandSupport
import GoCompat
import Images

package struct ContainerVariables: Sendable {
    /// The image's own values of these are dropped.
    package private(set) var names: Set<String> = []
    private var list = EnvironmentList()
    private let inherited: [String: String]

    /// `NAME=value`
    package var entries: [String] { list.entries }

    /// - Parameter inherited: the caller's environment.
    package init(inherited: [String: String]) { self.inherited = inherited }

    /// A name alone takes the caller's value, and unsets the variable if there is none.
    package mutating func add(_ variable: String) {
        let (name, value) = goCut(variable, at: "=")
        names.insert(name)
        list[name] = value ?? inherited[name]
    }

    /// Values are literal, quotes included. Errors do not quote the line, which may hold a secret.
    package mutating func add(file bytes: [UInt8], at path: String) throws {
        let content = bytes.dropFirst(bytes.starts(with: "\u{FEFF}".utf8) ? 3 : 0)
        for (index, raw) in content.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false).enumerated()
        {
            let place = "--docker-options: --env-file \(path):\(index + 1)"
            guard let text = String(validating: raw.dropLast(raw.last == UInt8(ascii: "\r") ? 1 : 0), as: UTF8.self)
            else {
                throw UsageError("\(place): the line is not UTF-8: convert the file")
            }
            let line = text.drop(while: \.isWhitespace)
            if line.isEmpty || line.hasPrefix("#") { continue }
            let (name, value) = goCut(line, at: "=")
            guard !name.isEmpty, !name.contains(where: \.isWhitespace) else {
                throw UsageError("\(place): the name is empty or has a space: write NAME=VALUE, without export")
            }
            if value != nil || inherited[name] != nil { add(String(line)) }
        }
    }
}
