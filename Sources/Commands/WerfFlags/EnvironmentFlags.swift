// Every flag has a form in the environment, as in werf: `WERF_` and the flag's name in capitals (Commands.md).
import CommandSupport

/// One flag's form in the environment.
package struct EnvironmentFlag: Sendable {
    package enum Kind: Sendable {
        case text
        /// A boolean that is off by default.
        case isSet
        /// A boolean that is on by default.
        case isNotCleared
        /// A boolean whose default the command decides. The parser gets `--NAME`, `--no-NAME` or neither.
        case isEither
        /// A family: `WERF_DEV_IGNORE`, `WERF_DEV_IGNORE_1`, `WERF_DEV_IGNORE_X`. Flags add to it.
        case list
        /// A family whose suffixes are digits: `WERF_FINAL_REPO`, `WERF_FINAL_REPO_1`. Flags replace it.
        case numbered

        var takesValue: Bool { self == .text || isFamily }
        var isFamily: Bool { self == .list || self == .numbered }
        var hasInverse: Bool { self == .isNotCleared || self == .isEither }
    }

    package let flag: String
    let kind: Kind
    let names: [String]

    package init(_ flag: String, _ kind: Kind, _ names: String...) {
        self.init(flag, kind, names: names.isEmpty ? [Self.variable(of: flag)] : names)
    }

    package init(_ flag: String, _ kind: Kind, names: [String]) {
        self.flag = flag
        self.kind = kind
        self.names = names
    }

    /// The first variable that changes the flag from its default. Throws for a boolean's variable that holds another word.
    func variable(in environment: [String: String]) throws -> String? {
        if kind.isFamily { return members(in: environment).first }
        return try names.first { name in
            guard let text = environment[name], !text.isEmpty else { return false }
            return try kind == .text || kind == .isEither || BooleanText.parse(text, of: name) == (kind == .isSet)
        }
    }

    /// The variables of a family. werf sorts them as `NAME=value`, which puts `_10` before `_1`.
    func members(in environment: [String: String]) -> [String] {
        let prefixes = names.map { $0 + "_" }
        return environment.filter { entry in
            guard !entry.value.isEmpty, let prefix = prefixes.first(where: (entry.key + "_").hasPrefix) else {
                return false
            }
            return kind == .list || entry.key.dropFirst(prefix.count).allSatisfy(\.isWholeNumber)
        }
        .keys.sorted { $0 + "=" < $1 + "=" }
    }

    /// By bytes, as each start names a hundred flags, all of them ASCII.
    static func variable(of flag: String) -> String {
        let name = flag.dropFirst(2).uppercased().utf8.map { $0 == UInt8(ascii: "-") ? UInt8(ascii: "_") : $0 }
        return "WERF_" + String(decoding: name, as: UTF8.self)
    }
}

package enum EnvironmentFlags {
    /// Arguments that the environment stands for, to be read before those of the command line.
    /// - Parameter given: the flags of the command line. They replace their variables, except that lists are joined.
    package static func arguments(
        of flags: [EnvironmentFlag], in environment: [String: String], given: Set<String>
    ) throws -> [String] {
        try flags.flatMap { flag -> [String] in
            if flag.kind == .list || flag.kind == .numbered && !given.contains(flag.flag) {
                // WERF_EXPORT_ADD_LABEL_SEPARATOR is another flag's, and no member of WERF_EXPORT_ADD_LABEL_*.
                let members = flag.members(in: environment).filter { name in
                    !flags.contains { $0.flag != flag.flag && $0.names.contains(name) }
                }
                return members.map { flag.flag + "=" + environment[$0, default: ""] }
            }
            guard !given.contains(flag.flag), let name = try flag.variable(in: environment) else { return [] }
            if flag.kind == .text { return [flag.flag + "=" + environment[name, default: ""]] }
            return [
                try BooleanText.parse(environment[name, default: ""], of: name)
                    ? flag.flag : "--no-" + flag.flag.dropFirst(2)
            ]
        }
    }
}
