// Raises a server's soft limit of open files, which shells and container runtimes often leave at 1,024.
import Glibc

package enum DescriptorLimit {
    private static let wanted: rlim_t = 65_536

    /// Never lowers the limit, and stops at the hard one.
    package static func raise() {
        let resource = __rlimit_resource_t(RLIMIT_NOFILE.rawValue)
        var limit = rlimit()
        // Safety: the calls only read and fill in `limit`.
        guard unsafe getrlimit(resource, &limit) == 0 else { return }
        limit.rlim_cur = max(limit.rlim_cur, min(limit.rlim_max, wanted))
        _ = unsafe setrlimit(resource, &limit)
    }
}
