// A program that outlives this one: it has a session of its own, and writes to a file.
import CLinux
import Glibc

// Safety: argument arrays live until the child is started.

package struct DetachedProcess: Sendable {
    package let id: Int32

    /// `arguments` begins with the program's path. It inherits this process's variables, and starts in /.
    package init(_ arguments: [String], log: Handle) throws(SystemError) {
        let words = try CStrings(arguments)
        let environment = try CStrings(Command.inheritedEnvironment())
        defer { withExtendedLifetime((log, words, environment)) {} }
        let streams = [-1, log.raw, log.raw]
        let id =
            if let rootless = Rootless.current {
                rootless.spawnOutside(words, environment, streams: streams, nil)
            } else {
                unsafe linux_spawn(words.pointers, environment.pointers, streams, 2)
            }
        self.id = try Kernel.checkShim(id, "start", arguments.first ?? "")
    }

    /// Does not reap it, so its id is not reused while this process lives.
    package var hasEnded: Bool {
        var info = unsafe siginfo_t()
        return unsafe waitid(P_PID, id_t(id), &info, WEXITED | WNOHANG | WNOWAIT) != 0 || info.si_signo != 0
    }

    package func signal(_ number: CInt) { kill(id, number) }
}
