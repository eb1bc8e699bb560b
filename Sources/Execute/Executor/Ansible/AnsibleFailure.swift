// Adds the name and message of a failed Ansible task to the error of its stage.
import Fetching
import Reports
import Synchronization

/// `AnsibleFailure` reads the reason from output lines in which secrets are already hidden, so the error reveals none.
enum AnsibleFailure {
    /// This must equal the constant FAILURE of the runner in CAnsible.
    private static let prefix = "Ansible: "
    private static let charactersMax = 1000

    /// The reason is taken from the reported lines, in which secrets are already hidden.
    static func explaining(
        _ report: @escaping @Sendable (BuildEvent) -> Void,
        _ run: (_ report: @escaping @Sendable (BuildEvent) -> Void) async throws -> Void
    ) async throws {
        let reason = Mutex("")
        do {
            try await run { event in
                if case .stageOutput(_, let line, _) = event, line.hasPrefix(prefix) {
                    reason.withLock { $0 = ": " + line.dropFirst(prefix.count).prefix(charactersMax) }
                }
                report(event)
            }
        } catch let error as BuildingError {
            throw BuildingError(error.description + reason.withLock { $0 })
        }
    }
}
