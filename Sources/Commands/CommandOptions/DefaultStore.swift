// Where the store is without --backend-storage-path.
import FoundationEssentials
import Linux

package enum DefaultStore {
    package static let ofRoot = "/var/lib/weft"

    package static let path = path(user: UserAccount.effectiveID, ProcessInfo.processInfo.environment)

    static func path(user: UInt32, _ environment: [String: String]) -> String {
        user == 0 ? ofRoot : UserDirectories(user: user, environment).data + "/weft"
    }
}
