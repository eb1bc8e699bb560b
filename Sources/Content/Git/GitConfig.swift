// Entries of git's configuration, as git itself lists them.
import SystemPackage

struct GitConfig: Sendable {
    /// Section and variable are in lower case, the subsection between them is as written.
    typealias Entry = (key: String, value: String)

    /// Later entries override earlier ones.
    let entries: [Entry]

    /// - Parameter source: options of git-config(1) that choose what is read; all of it without them.
    init(_ git: GitProgram, in directory: FilePath, _ source: [String] = []) throws(GitError) {
        let output = try git.run(["config"] + source + ["--null", "--list"], in: directory)
        entries = output.split(separator: 0).map { entry in
            let key = entry.prefix { $0 != UInt8(ascii: "\n") }
            let value =
                key.count == entry.count ? "true" : String(decoding: entry[(key.endIndex + 1)...], as: UTF8.self)
            return (String(decoding: key, as: UTF8.self), value)
        }
    }

    subscript(key: String) -> String? { entries.last { $0.key == key }?.value }

    /// The names in `section.NAME.variable` whose values `isWanted` accepts.
    func subsections(of section: String, where variable: String, _ isWanted: (String) -> Bool) -> [String] {
        entries.filter { $0.key.hasPrefix(section + ".") && $0.key.hasSuffix("." + variable) && isWanted($0.value) }
            .map { String($0.key.dropFirst(section.count + 1).dropLast(variable.count + 1)) }
    }
}
