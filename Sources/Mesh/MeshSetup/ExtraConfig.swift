// The file of `--extra-config`: top-level keys that are appended, with their comments, to a generated `node.yaml`.
import CommandSupport
import MeshAccess
import Settings

struct ExtraConfig {
    private static let generated: Set = ["name", "tls", "peers", "ledger"]

    private let path: String
    private let lines: [String]
    private var keys: Set<String> = []

    init(_ path: String) throws {
        self.path = path
        let text = try SettingsFile.text(path).trimmingPrefix("\u{FEFF}")
        // A document marker would end the generated keys' document; its line stays, for the line numbers of errors.
        lines = text.split(omittingEmptySubsequences: false) { $0 == "\n" || $0 == "\r\n" || $0 == "\r" }
            .map { $0.hasPrefix("---") && $0.dropFirst(3).allSatisfy(\.isWhitespace) ? "" : String($0) }
        for (index, line) in lines.enumerated() {
            guard let first = line.first(where: { !$0.isWhitespace }), first != "#" else { continue }
            let key = line.prefix { $0 != ":" }.filter { !"'\" ".contains($0) }
            guard !line.hasPrefix(" "), !key.isEmpty, key.allSatisfy(\.isLetter) else {
                guard keys.isEmpty else { continue }
                throw UsageError(
                    "\(path):\(index + 1): expected a top-level key at the start of the line, as in `zone: a`")
            }
            guard !Self.generated.contains(key) else {
                throw UsageError(
                    "\(path):\(index + 1): `\(key)` is generated: remove it, and edit node.yaml afterwards")
            }
            keys.insert(key)
        }
    }

    var text: String { lines.joined(separator: "\n") }

    func replaces(_ keyPath: String) -> Bool { keys.contains(String(keyPath.prefix { $0 != "." })) }

    /// The error with its place in this file; nil for one in the generated part of `config`, which ends with `text`.
    func locate(_ error: SettingsError, in config: String) -> SettingsError? {
        let line = error.line - (config.utf8.count { $0 == UInt8(ascii: "\n") } - (lines.count - 1))
        guard line > 0 else { return nil }
        return error.moved(to: path, line: line)
    }
}
