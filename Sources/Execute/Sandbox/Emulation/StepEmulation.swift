// Makes the kernel hand the foreign programs of one step to QEMU.
import CLinux
import Glibc
import Images
import Linux
import Synchronization

// Safety: the map of a namespace is passed to its shim for the length of the call only.

/// Must live as long as the step runs: a binfmt_misc table is emptied when its last mount goes.
struct StepEmulation {
    /// The user namespace that the step joins, with `users` as its map. Nil where the host's table serves.
    private(set) var namespace: (handle: Handle, users: UserMap)?
    /// What the step needs mounted.
    private(set) var mounts: [StepMount] = []
    private var held: [Handle] = []
    private let architecture: Architecture
    /// Where nothing else keeps the host's table mounted, every step may have to register its handler again.
    private static let announced = Mutex<Set<Architecture>>([])

    /// Nil for a step that runs natively.
    init?(_ request: RunRequest, files: inout StepFiles, warn: (String) -> Void) throws {
        guard let platform = request.platform else { return nil }
        if let problem = HostPlatforms.problem(running: platform) { throw problem }
        guard HostPlatforms.emulates(platform), let architecture = Architecture.of(platform) else { return nil }
        self.architecture = architecture
        let program = Emulators.ofHost.program(for: architecture)
        if let program, try makeOwnTable(for: request, program: program, files: &files) { return }
        try useHostTable(for: platform, program: program, warn: warn)
    }

    /// False where user namespaces have no tables, as before Linux 6.7, or are switched off.
    private mutating func makeOwnTable(for request: RunRequest, program: String, files: inout StepFiles) throws -> Bool
    {
        let users = request.users?.map ?? .identity
        guard let namespace = try Self.handle(unsafe linux_user_namespace(users.text), "create", "a user namespace"),
            let table = try Self.handle(linux_binfmt_table(namespace.raw), "mount", "binfmt_misc")
        else { return false }
        // Read-only, because the step reaches the file through /proc/PID/exe.
        let source = try Handle.open(path: program)
        let path = try request.acting { try files.bind(source, directory: false, readOnly: true, mapsOwners: false) }
        let emulator = try Handle.open(path: path)
        defer { withExtendedLifetime(emulator) {} }
        try Self.register(handler(try Kernel.procLink(of: emulator).text, flags: "POCF"), in: table)
        self.namespace = (namespace, users)
        held = [table]
        return true
    }

    private mutating func useHostTable(for platform: Platform, program: String?, warn: (String) -> Void) throws {
        let cause = "cannot run \(platform) programs under QEMU"
        guard !UserNamespace.isActive else {
            // A table mounted here would be an empty one, and would hide the host's.
            if let table = Emulators.mountedHostTable, try adoptHandler(of: table) { return }
            throw HostProblem(
                cause: "\(cause): before Linux 6.7 the kernel does not let a rootless build register an emulator",
                cure: "register it on the host (apt-get install qemu-user-static binfmt-support), or build as root")
        }
        let code = linux_binfmt_table(-1)
        let mount = code >= 0 ? Handle(owning: code) : nil
        guard let table = try mount.map({ try Kernel.openDirectory(".", at: $0) }) ?? Emulators.mountedHostTable else {
            throw HostProblem(
                cause: "\(cause): binfmt_misc cannot be mounted (\(SystemError.text(-code)))",
                cure: "run `modprobe binfmt_misc` on the host; in a container, use --privileged")
        }
        held = [table] + (mount.map { [$0] } ?? [])
        if try adoptHandler(of: table) { return }
        guard let program else {
            throw HostProblem(
                cause: "\(cause): its handler has left \(Emulators.hostTable)",
                cure: "install the package qemu-user-static (apt-get install qemu-user-static)")
        }
        // Without C: every user of the host could pass QEMU's variables to a foreign setuid program.
        let handler = handler(program, flags: Self.announcesArgv0 ? "POF" : "OF")
        do {
            try Self.register(handler, in: table)
            if Self.announced.withLock({ $0.insert(architecture).inserted }) {
                warn(
                    "registered \(program) as \(handler.name) in the host's binfmt_misc table, because a table for one step "
                        + "needs Linux 6.7 and user namespaces")
            }
        } catch let error as SystemError where error.code == EEXIST {
            // Another step was first.
        }
        guard try adoptHandler(of: table) else {
            throw HostProblem(
                cause: "\(cause): the host's binfmt_misc table or its entry \(handler.name) is disabled",
                cure: "write 1 to status and to \(handler.name) in \(Emulators.hostTable)")
        }
    }

    /// False when the handler that the kernel would choose, the newest, cannot work in a container.
    private mutating func adoptHandler(of table: Handle) throws -> Bool {
        let handlers = BinfmtHandler.all(in: table)
        guard let handler = handlers.first(where: { $0.pattern.matches(architecture.header) }) else { return false }
        if handler.isPreloaded { return true }
        guard handler.interpreter.hasPrefix("/"), Emulators.isStatic(handler.interpreter) else { return false }
        let interpreter = try Handle.open(path: handler.interpreter)
        held.append(interpreter)
        var mount = StepMount.bind(interpreter.descriptor, at: handler.interpreter, readOnly: true)
        mount.mapsOwners = false
        mounts = [mount]
        return true
    }

    private func handler(_ interpreter: String, flags: String) -> BinfmtHandler {
        BinfmtHandler(
            name: "weft-" + architecture.qemuName, pattern: architecture.pattern, interpreter: interpreter, flags: flags
        )
    }

    private static func register(_ handler: BinfmtHandler, in table: Handle) throws {
        let file = try Kernel.open("register", at: table, flags: O_WRONLY)
        do { try Kernel.writeAll(Array(handler.registration.utf8), to: file) } catch {
            throw SystemError(call: "register the binfmt_misc handler", path: handler.name, code: error.code)
        }
    }

    /// Nil for what this host does not offer. A passing shortage is an error, and no reason to change the host's table.
    private static func handle(_ code: Int32, _ call: String, _ object: String) throws -> Handle? {
        if code < 0, ![EAGAIN, ENOMEM, EMFILE, ENFILE].contains(-code) { return nil }
        return Handle(owning: try Kernel.checkShim(code, call, object))
    }

    /// From Linux 5.12 on, QEMU learns of the flag P through AT_FLAGS; before, it would misread its arguments.
    private static var announcesArgv0: Bool {
        let text = (try? Kernel.readAll(Handle.open(path: "/proc/sys/kernel/osrelease"), limit: 256)) ?? []
        let numbers = String(decoding: text, as: UTF8.self).split { !$0.isNumber }.compactMap { Int($0) }
        return !numbers.lexicographicallyPrecedes([5, 12])
    }
}
