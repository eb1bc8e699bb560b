// How one network comes about: a namespace, rules, a NAT process, and the wait until it carries.
import CLinux
import Glibc
import Linux

// Safety: descriptor arrays are passed to poll for the length of the call only.

/// Belongs to one thread, which it takes into other namespaces and back.
struct NetworkBuilder {
    /// How long one network may take to carry.
    private static let readyLimit = Duration.seconds(10)

    let programs: NetworkPrograms
    /// The network of this host.
    let host: Handle
    let stop: StopSignal
    /// Only where the thread could not come back.
    private let visitor: NetworkVisitor?

    struct Built {
        let nat: ChildProcess
        let namespace: Handle
    }

    init(_ programs: NetworkPrograms, stop: StopSignal) throws {
        self.programs = programs
        self.stop = stop
        visitor = UserNamespace.isActive ? try NetworkVisitor() : nil
        host = try Kernel.open("/proc/thread-self/ns/net", flags: O_RDONLY)
    }

    /// Throws `CancellationError` when the stop signal is raised.
    func make(_ rules: NetworkRules) throws -> Built {
        let (input, holder) = try startHolder()
        defer {
            holder.end()
            withExtendedLifetime(input) {}
        }
        let namespace = try Kernel.open(try FileName("/proc/\(holder.id)/ns/net"), flags: O_RDONLY)
        guard try Kernel.status(of: namespace).identity.inode != Kernel.status(of: host).identity.inode else {
            throw SandboxError.host("cannot create the network namespace for a step")
        }
        let v6 = try inside(namespace) {
            allowPingAndLowPorts()
            try load(rules)
            return rules.needsV6 && refuseAdvertisements()
        }
        let made = Built(nat: try startNAT(of: holder, v6: v6), namespace: namespace)
        guard v6 else { return made }
        do {
            try inside(namespace) { try configureV6(rules.routes6) }
        } catch {
            made.nat.end()
            throw error
        }
        return made
    }

    /// The NAT would tell of a route to everywhere. False on a host whose new networks have no IPv6.
    private func refuseAdvertisements() -> Bool {
        ["accept_ra", "disable_ipv6"].allSatisfy { set("ipv6/conf/default/" + $0, to: "0") }
    }

    private func configureV6(_ routes: [NetworkRules.Route6]) throws {
        let interface = NetworkPrograms.interface
        try Kernel.checkShim(
            unsafe linux_add_address6(interface, NetworkRules.address6), "assign an IPv6 address to", "a step's network"
        )
        for route in routes {
            let code = unsafe linux_add_route6(interface, route.prefix, route.length, NetworkRules.gateway6)
            try Kernel.checkShim(code, "add an IPv6 route to", "a step's network")
        }
    }

    /// Puts `rules` in place of those that the network has.
    func replaceRules(of made: Built, by rules: NetworkRules) throws {
        try inside(made.namespace) { try load(rules) }
    }

    /// The holder echoes a byte when its namespaces are there.
    private func startHolder() throws -> (input: Handle, holder: ChildProcess) {
        let input = try ChildIO.pipe()
        try Kernel.writeAll([0], to: input.write)
        let holder = try ChildProcess(system: programs.holder, input: input.read, errors: .lossyPipe)
        do {
            try wait(for: holder.output, of: holder, "unshare")
        } catch {
            holder.end()
            throw error
        }
        return (input.write, holder)
    }

    private func startNAT(of holder: ChildProcess, v6: Bool) throws -> ChildProcess {
        let ready = try ChildIO.pipe()
        let nat = try ChildProcess(system: programs.nat(of: holder.id, v6: v6), input: ready.write, errors: .lossyPipe)
        do {
            try wait(for: ready.read, of: nat, "slirp4netns")
        } catch {
            nat.end()
            throw error
        }
        return nat
    }

    /// Waits until `watch` is readable; throws when `process` ends before.
    private func wait(for watch: Handle?, of process: ChildProcess, _ name: String) throws {
        let clock = ContinuousClock()
        let deadline = clock.now.advanced(by: Self.readyLimit)
        while clock.now < deadline {
            let watched = [stop.handle.raw, process.exit.raw, watch?.raw ?? -1]
            let ready = try Kernel.checkShim(unsafe linux_wait_readable(watched, 3, 100), "wait for", name)
            if ready & 1 != 0 { throw CancellationError() }
            if ready & 2 != 0 { break }
            if ready & 4 != 0 { return }
        }
        let complaint = process.complaint
        let exited = complaint.isEmpty ? "exited without a message" : "exited: \(complaint)"
        throw SandboxError.host(
            "cannot create an isolated network for a step: \(name) "
                + (clock.now < deadline ? exited : "did not come up within \(Self.readyLimit)"))
    }

    /// A thread that can't come back is of no use: the error is then the caller's end.
    private func inside<Result>(_ namespace: Handle, _ body: () throws -> Result) throws -> Result {
        if let visitor { return try visitor.run(in: namespace, body) }
        try Kernel.checkShim(linux_enter_network(namespace.raw), "enter", "a step's network")
        let result = Swift.Result { try body() }
        let code = linux_enter_network(host.raw)
        guard code >= 0 else { throw NetworkKeeper.Lost(reason: "the host's network: \(SystemError.text(-code))") }
        return try result.get()
    }

    private func load(_ rules: NetworkRules) throws {
        let answer = try ChildProcess.run([programs.nft, rules.text])
        guard answer.code == 0 else {
            throw SandboxError.host(
                "cannot create an isolated network for a step: nft failed: \(answer.text.prefix(500))")
        }
    }

    /// Docker sets both. A step on a node or under QEMU has no capability over its network, which another user namespace
    /// owns: without them it could neither ping (icmp(7)) nor listen below port 1024. A kernel that lacks a setting only
    /// lacks that.
    private func allowPingAndLowPorts() {
        // The kernel takes only groups that are mapped.
        let last =
            UserNamespace.current.map { min(max($0.groups.count, 1) - 1, UInt32(Int32.max)) } ?? UInt32(Int32.max)
        _ = set("ipv4/ping_group_range", to: "0 \(last)")
        _ = set("ipv4/ip_unprivileged_port_start", to: "0")
    }

    /// Changes a setting of the calling thread's network.
    private func set(_ name: String, to value: String) -> Bool {
        guard let path = try? FileName("/proc/sys/net/" + name), let file = try? Kernel.open(path, flags: O_WRONLY)
        else {
            return false
        }
        return (try? Kernel.writeAll(Array(value.utf8), to: file)) != nil
    }
}
