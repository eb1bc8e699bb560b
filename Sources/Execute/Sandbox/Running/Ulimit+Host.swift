// Compares a step's resource limit with what this process can give.

import CLinux
import Glibc
import Linux
package import Stages

extension Ulimit {
    /// - Parameter mayRaise: the step may exceed this process's hard limit, if the kernel allows that.
    package func check(mayRaise: Bool) throws {
        var own = rlimit()
        // Safety: the call only fills in `own`.
        guard unsafe getrlimit(__rlimit_resource_t(resource), &own) == 0, hard > own.rlim_max,
            !mayRaise || UserNamespace.isActive || linux_may_raise_limits() <= 0
        else { return }
        throw SandboxError.image(
            "--ulimit \(self) is above weft's own hard limit of \(own.rlim_max): lower it, or start weft with a higher one"
        )
    }
}
