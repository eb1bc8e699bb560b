// A child process that kills the steps of a weft that dies without ending them.
import Glibc
import Linux
import SystemPackage

/// Steps run in cgroups of their own, and a parent-death signal does not reach them through the OCI runtime. The watchdog
/// waits for the end of a pipe that only its parent holds. It only kills: state is removed by `Runtime.reap`, under the lock
/// of the dead process's work area.
package final class StepWatchdog: Sendable {
    /// The first argument of the program when it runs as a watchdog; the second is the state root.
    package static let argument = "--step-watchdog"

    /// A runtime that was started just before its parent died creates its container later, so there are several passes.
    private static let passesMin = 2
    private static let passesMax = 300
    private static let passMicroseconds: UInt32 = 100_000
    private static let commandLineBytesMax = 64 << 10

    private let child: ChildProcess
    private let pipe: Handle

    package init(stateRoot: String) throws {
        let (read, write) = try Kernel.pipe()
        let command = Command(
            ["/proc/self/exe", Self.argument, stateRoot], environment: Command.inheritedEnvironment(), .ownGroup)
        child = try ChildProcess(command, input: read, output: .null, errors: .null)
        pipe = write
    }

    /// For a parent that has ended its steps itself.
    package func stop() { child.end() }

    /// The watchdog's program: returns when the parent and its steps are gone.
    package static func run(stateRoot: String) throws {
        for number in [SIGTERM, SIGINT, SIGHUP] { signal(number, SIG_IGN) }
        _ = try Kernel.readAll(Handle.duplicate(of: .standardInput), limit: 1)
        for pass in 1...passesMax {
            let isRunning = hasRuntime(stateRoot)
            Runtime.killContainers(in: stateRoot)
            if pass >= passesMin, !isRunning { return }
            usleep(passMicroseconds)
        }
    }

    /// Whether a process has one of the state root's directories as an argument, as `Runtime.command` gives it.
    private static func hasRuntime(_ stateRoot: String) -> Bool {
        let roots = Runtime.Kind.allCases.map { Array((stateRoot + "/" + $0.rawValue).utf8)[...] }
        let names = (try? Kernel.names(in: Kernel.openDirectory(FileName("/proc")))) ?? []
        return names.compactMap { Int32($0.text) }.contains { process in
            let line = try? Kernel.readAll(Handle.open(path: "/proc/\(process)/cmdline"), limit: commandLineBytesMax)
            return line?.split(separator: 0).contains(where: roots.contains) ?? false
        }
    }
}
