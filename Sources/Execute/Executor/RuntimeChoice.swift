// Finds the OCI runtime of this host.
import Linux
package import Sandbox
import Tasks

/// `RuntimeChoice` probes for the runtime when the first step needs it, so builds that run no command do not pay for
/// that.
package final class RuntimeChoice: Sendable {
    private let preferred: String?
    private let watchdog: StepWatchdog?
    private let warn: @Sendable (String) -> Void
    private let found = OnceValue<Runtime>()

    /// - Parameter preferred: is `crun` or `runc`, or nil for the faster one that works.
    ///
    /// - Parameter watchdog: is started on first use.
    package init(preferred: String?, watchdog: StepWatchdog? = nil, warn: @escaping @Sendable (String) -> Void) {
        self.preferred = preferred
        self.watchdog = watchdog
        self.warn = warn
    }

    /// Throws an error that says what is missing and how to get it.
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
