// One difference between the inputs of two builds, and the words for a list of them.

import MeshProtocol
import Reports

struct ChangedInput: Hashable, Sendable {
    enum State: Sendable { case changed, added, removed }

    private static let namedMax = 5
    private static let nameColumnsMax = 160

    let kind: ImageFingerprint.Kind
    /// `argument VERSION`, `file src/main.c`.
    let name: String
    var state = State.changed

    static func text(_ changes: Set<ChangedInput>) -> String {
        let names = changes.sorted { ($0.kind.rawValue, $0.name) < ($1.kind.rawValue, $1.name) }.prefix(namedMax).map {
            TextWidth.shortened($0.name, to: nameColumnsMax) + ($0.state == .changed ? "" : " (\($0.state))")
        }
        return names.joined(separator: ", ") + (changes.count > namedMax ? " and \(changes.count - namedMax) more" : "")
    }
}
