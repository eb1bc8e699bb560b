// Which releases of etcd keep what they acknowledged.

package enum EtcdRelease {
    /// Members of 3.5.0 to 3.5.2 that were killed may differ from the others for good (etcd's issue 13766), and before 3.4 there
    /// are no learners. Others are believed, also those whose version is no three numbers.
    package static func isRight(_ version: String) -> Bool {
        let numbers = version.split { !$0.isNumber }.prefix(3).compactMap { Int($0) }
        guard numbers.count == 3 else { return true }
        let release = (numbers[0], numbers[1], numbers[2])
        return release >= (3, 5, 3) || (release >= (3, 4, 0) && release < (3, 5, 0))
    }
}
