// One network for one step: a namespace behind a NAT process, ready before the step is.
import CLinux
import Glibc
import Linux
import Synchronization

// Safety: a descriptor array is passed to poll for the length of the call only.

/// Serves one step and is then taken apart: what a hostile step may have done to its NAT process reaches no other step.
/// Where steps are trusted, the next one gets what is left of it. It ends with `end`, or when nobody holds it any more.
package final class PooledNetwork: Sendable {
    private struct Use {
        var isClaimed = false
        /// Another object stands for the network now.
        var isPassedOn = false
    }

    /// Bytes of the kernel's list of sockets that are looked at: its headline, and more than one line.
    private static let socketBytes = 4096

    let number: Int
    /// The network namespace; it lives as long as this handle, the NAT, or a process in it.
    let namespace: Handle
    /// Readable when the NAT process has ended.
    let exit: Handle
    private let use = Mutex(Use())
    private let passOn: (@Sendable (PooledNetwork) -> Void)?
    private let returned: @Sendable (Int) -> Void

    /// - Parameter passOn: makes another network of what is left of this one; nil where steps are strangers.
    init(
        number: Int, namespace: Handle, exit: Handle, passOn: (@Sendable (PooledNetwork) -> Void)?,
        returned: @escaping @Sendable (Int) -> Void
    ) {
        self.number = number
        self.namespace = namespace
        self.exit = exit
        self.passOn = passOn
        self.returned = returned
    }

    deinit { end() }

    /// Whether its step is of whoever runs this process.
    var trustsStep: Bool { passOn != nil }

    /// False when the NAT process is gone: nothing leads out any more.
    package var isAlive: Bool { unsafe linux_wait_readable([exit.raw], 1, 0) == 0 }

    /// Takes the network apart; may be called any number of times.
    package func end() {
        guard !use.withLock({ $0.isPassedOn }) else { return }
        returned(number)
    }

    /// After its step, on the thread of the run.
    func finish() {
        guard let passOn, isAlive, !hasSockets else { return end() }
        let isFirst = use.withLock { use in
            defer { use.isPassedOn = true }
            return !use.isPassedOn
        }
        if isFirst { passOn(self) }
    }

    /// A closed connection keeps its port for a minute (TIME_WAIT): the next step might want to listen there.
    private var hasSockets: Bool {
        let isEmpty = try? inside {
            try ["tcp", "tcp6"].allSatisfy { name in
                let path = try FileName("/proc/thread-self/net/" + name)
                // Without IPv6 there is no such file.
                guard let file = try? Kernel.open(path, flags: O_RDONLY) else { return true }
                return try Kernel.readChunk(file, count: Self.socketBytes).filter { $0 == 10 }.count <= 1
            }
        }
        return isEmpty != true
    }

    /// What a runtime opens to join. No mount and no process is needed for it.
    var path: String { "/proc/\(getpid())/fd/\(namespace.raw)" }

    /// Runs `body` with the calling thread in the network. A thread that can't come back must end. In a user namespace it may have
    /// no right to, and stays there: only the thread of a run, which needs no network, may call this.
    func inside<Result>(_ body: () throws -> Result) throws -> Result {
        let host = try Kernel.open("/proc/thread-self/ns/net", flags: O_RDONLY)
        try Kernel.checkShim(linux_enter_network(namespace.raw), "enter", "a step's network")
        let result = Swift.Result { try body() }
        if !UserNamespace.isActive {
            try Kernel.checkShim(linux_enter_network(host.raw), "return to", "the host's network")
        }
        return try result.get()
    }

    /// The one step that gets this network.
    func claim() throws(SandboxError) {
        let first = use.withLock { use in
            defer { use.isClaimed = true }
            return !use.isClaimed
        }
        guard first else { throw .request("an isolated network serves only one step: take another from the pool") }
        guard isAlive else { throw .host("the network's NAT process exited before the step started") }
    }
}
