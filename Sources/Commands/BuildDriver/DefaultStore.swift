// Where the store is without --backend-storage-path.
import FoundationEssentials
import Linux

package enum DefaultStore {
    static let ofRoot = "/var/lib/weft"

    package static let path = path(user: UserAccount.effectiveID, ProcessInfo.processInfo.environment)

    /// The XDG Base Directory Specification has relative paths ignored.
    static func path(user: UInt32, _ environment: [String: String]) -> String {
        guard user != 0 else { return ofRoot }
        if let data = environment["XDG_DATA_HOME"], data.hasPrefix("/") { return data + "/weft" }
        let home = environment["HOME"].flatMap { $0.isEmpty ? nil : $0 } ?? UserAccount(id: user)?.home ?? ""
        return (home == "/" ? "" : home) + "/.local/share/weft"
    }
}
