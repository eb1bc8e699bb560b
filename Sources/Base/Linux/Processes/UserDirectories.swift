// A user's home, and the directories of the XDG Base Directory Specification, which has relative paths ignored.

package struct UserDirectories {
    private let user: UInt32
    private let environment: [String: String]

    package init(user: UInt32 = UserAccount.effectiveID, _ environment: [String: String]) {
        self.user = user
        self.environment = environment
    }

    /// Empty for the root directory.
    package var home: String {
        let path = environment["HOME"].flatMap { $0.isEmpty ? nil : $0 } ?? UserAccount(id: user)?.home ?? ""
        return path == "/" ? "" : path
    }

    package var data: String { absolute("XDG_DATA_HOME") ?? home + "/.local/share" }
    package var config: String { absolute("XDG_CONFIG_HOME") ?? home + "/.config" }
    package var runtime: String? { absolute("XDG_RUNTIME_DIR") }

    private func absolute(_ name: String) -> String? { environment[name].flatMap { $0.hasPrefix("/") ? $0 : nil } }
}
