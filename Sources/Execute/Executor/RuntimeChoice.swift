// The OCI runtime of this node: looked for when the first step needs it, so that builds without one cost nothing.
import Linux
package import Sandbox
import Tasks

package final class RuntimeChoice: Sendable {
    /// Where compiled system call filters are kept for all builds of this host; no other user can write to it.
    static var filterFolder: String { Rootless.current?.stateDirectory ?? "/run/weft" }

    private let preferred: String?
    private let watchdog: StepWatchdog?
    private let warn: @Sendable (String) -> Void
    private let found = OnceValue<Runtime>()

    /// `preferred` is `crun` or `runc`; nil takes the faster one that works. `watchdog` starts with the first use.
    package init(preferred: String?, watchdog: StepWatchdog? = nil, warn: @escaping @Sendable (String) -> Void) {
        self.preferred = preferred
        self.watchdog = watchdog
        self.warn = warn
    }

    /// Throws what is missing and how to get it.
    package func runtime() throws -> Runtime {
        try found.value {
            try HostMounts.prepareForRuntime()
            var runtime = try Runtime.probe(preferred: preferred)
            runtime.warn = warn
            try watchdog?.start()
            return runtime
        }
    }
}
