// A child process that kills the steps of a weft that dies without ending them.
import Glibc
import Linux
import Synchronization
import SystemPackage

/// Steps run in cgroups of their own, and a parent-death signal does not reach them through the OCI runtime. The watchdog
/// waits for the end of a pipe that only its parent holds. It only kills: state is removed by `ContainerReaper.reap`, under the lock
/// of the dead process's work area.
package final class StepWatchdog: Sendable {
    /// The first argument of the program when it runs as a watchdog; the second is the state root.
    package static let argument = "--step-watchdog"

    /// A runtime that was started just before its parent died creates its container later, so there are several passes.
    private static let passesMin = 2
    private static let passesMax = 300
    private static let passMicroseconds: UInt32 = 100_000
    private static let commandLineBytesMax = 64 << 10

    private let stateRoot: String
    private let running = Mutex<(child: ChildProcess, pipe: Handle)?>(nil)

    package init(stateRoot: String) { self.stateRoot = stateRoot }

    /// Before the first container. Further calls do nothing.
    package func start() throws {
        try running.withLock { running in
            guard running == nil else { return }
            let (read, write) = try ChildIO.pipe()
            var command = Command(
                [OwnProgram.pathForChild, Self.argument, stateRoot], environment: Command.inheritedEnvironment(),
                .ownGroup)
            // Outside the namespace of a rootless node, it could not read the runtime's state.
            command.sharesNamespaces = Rootless.current?.root == .subordinate
            running = (try ChildProcess(command, input: read, output: .null, errors: .null), write)
        }
    }

    /// For a parent that has ended its steps itself.
    package func stop() { running.withLock { $0?.child.end() } }

    /// The watchdog's program: returns when the parent and its steps are gone.
    package static func run(stateRoot: String) throws {
        for number in [SIGTERM, SIGINT, SIGHUP] { signal(number, SIG_IGN) }
        _ = try Kernel.readAll(Handle.duplicate(of: .standardInput), limit: 1)
        for pass in 1...passesMax {
            let isRunning = hasRuntime(stateRoot)
            ContainerReaper.killContainers(in: stateRoot)
            if pass >= passesMin, !isRunning { break }
            usleep(passMicroseconds)
        }
        // A runtime's `kill` creates these again if the next weft has just reaped them. Only empty ones go.
        for path in runtimeRoots(in: stateRoot) + [stateRoot] {
            try? Kernel.remove(FileName(path), at: Kernel.workingDirectory, directory: true)
        }
    }

    private static func runtimeRoots(in stateRoot: String) -> [String] {
        Runtime.Kind.allCases.map { stateRoot + "/" + $0.rawValue }
    }

    /// Whether a process has one of the state root's directories as an argument, as `Runtime.command` gives it.
    private static func hasRuntime(_ stateRoot: String) -> Bool {
        let roots = runtimeRoots(in: stateRoot).map { Array($0.utf8)[...] }
        let names = (try? Kernel.names(in: Kernel.openDirectory(FileName("/proc")))) ?? []
        return names.compactMap { Int32($0.text) }.contains { process in
            let line = try? Kernel.readAll(Handle.open(path: "/proc/\(process)/cmdline"), limit: commandLineBytesMax)
            return line?.split(separator: 0).contains(where: roots.contains) ?? false
        }
    }
}
