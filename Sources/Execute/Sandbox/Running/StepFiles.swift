// The files and mounts of one run outside its root: bundle, resolv.conf, hosts, secrets, bind sources.
import CLinux
import Glibc
import Linux

// Safety: paths are passed to mount calls for the length of the call only.

/// A private folder of one run. `discard` leaves nothing of it.
struct StepFiles {
    let folder: String
    private let users: StepUsers?
    private var mounted: [String] = []
    private var memory: String?
    private var numbered = 0

    init(in workDirectory: String, id: String, users: StepUsers? = nil) throws {
        folder = workDirectory + "/run-" + id
        self.users = users
        try Kernel.makeDirectory(try FileName(folder), at: Kernel.workingDirectory, mode: 0o700)
        // The runtime can write to it where only the step's users can make files.
        try Kernel.writeFile(try FileName(log), [], mode: 0o600)
    }

    /// A number that no file of the run bears yet.
    mutating func nextNumber() -> Int {
        numbered += 1
        return numbered
    }

    /// Where the runtime writes its own errors, apart from the step's.
    var log: String { folder + "/log" }

    /// Writes a small file and gives its path.
    func write(_ name: String, _ content: [UInt8], mode: UInt32 = 0o644) throws -> String {
        let path = folder + "/" + name
        try Kernel.writeFile(try FileName(path), content, mode: mode)
        return path
    }

    /// Writes a file that never reaches a disk or swap, and gives its path.
    mutating func writeSecret(
        _ name: String, _ content: [UInt8], mode: UInt32 = 0o400, owner: FileOwner = .root
    ) throws -> String {
        let path = try memoryFolder() + "/" + name
        try Kernel.writeFile(try FileName(path), content, mode: 0o400)
        let host = try users?.map.onHost(owner) ?? owner
        try Kernel.chown(try FileName(path), at: Kernel.workingDirectory, host)
        try Kernel.check(unsafe chmod(path, mode), "change the mode of", path)
        return path
    }

    /// ramfs and not tmpfs: its pages are never swapped. A secret may be a program: whether it can be executed is said
    /// where it is mounted in the step.
    private mutating func memoryFolder() throws -> String {
        if let memory { return memory }
        let path = folder + "/memory"
        try Kernel.ensureDirectory(path)
        let flags = UInt(MS_NOSUID | MS_NODEV)
        try Kernel.checkShim(unsafe linux_mount("ramfs", path, flags, "mode=700"), "mount a ramfs at", path)
        mounted.append(path)
        memory = path
        return path
    }

    /// Pins what `source` is open on to a path that only this run knows.
    mutating func bind(_ source: Handle, directory: Bool, readOnly: Bool, mapsOwners: Bool) throws -> String {
        let path = folder + "/mount-\(nextNumber())"
        if directory {
            try Kernel.ensureDirectory(path)
        } else {
            try Kernel.writeFile(try FileName(path), [], mode: 0o600)
        }
        let namespace = mapsOwners ? users?.namespace(for: source) : nil
        let code = unsafe linux_bind(source.raw, path, readOnly ? 1 : 0, namespace?.raw ?? -1)
        withExtendedLifetime(namespace) {}
        try Kernel.checkShim(code, "bind a mount's source at", path)
        mounted.append(path)
        return path
    }

    /// The sysfs of the step's network: a user namespace mounts only that of a network which is its own, as without any
    /// (nil then). On a thread that is the run's own.
    mutating func mountDevices(of network: RunRequest.Network) throws -> String? {
        if case .none = network { return nil }
        if case .host = network, UserNamespace.isActive { return nil }
        let path = folder + "/sys"
        try Kernel.ensureDirectory(path)
        let flags = UInt(MS_NOSUID | MS_NODEV | MS_NOEXEC)
        func mount() throws {
            try Kernel.checkShim(unsafe linux_mount("sysfs", path, flags, nil), "mount a sysfs at", path)
        }
        if case .nat(let network) = network { try network.inside(mount) } else { try mount() }
        mounted.append(path)
        return path
    }

    /// The folder for config.json: in memory when the config holds a secret.
    mutating func bundle(secret: Bool) throws -> String {
        let path = (secret ? try memoryFolder() : folder) + "/bundle"
        try Kernel.ensureDirectory(path)
        return path
    }

    /// The step's /etc/resolv.conf: the host's, with other addresses of the name servers in a network of its own.
    func writeResolver(_ network: RunRequest.Network) throws -> String {
        if case .nat = network { return try write("resolv.conf", NameServers.ofHost().file) }
        return try write("resolv.conf", NameServers.hostFile())
    }

    /// What the step gets as /etc/hosts: BuildKit's lines, the same on every node, and not the host's file.
    func writeHosts(hostname: String, extra: [ExtraHost]) throws -> String {
        var text = "127.0.0.1\tlocalhost \(hostname)\n::1\tlocalhost ip6-localhost ip6-loopback\n"
        for host in extra { text += "\(host.address)\t\(host.name)\n" }
        return try write("hosts", Array(text.utf8))
    }

    /// Unmounts and removes everything.
    mutating func discard() throws {
        while let path = mounted.popLast() {
            try Kernel.checkShim(unsafe linux_detach(path), "unmount", path)
        }
        try Kernel.removeTree(try FileName(folder))
    }
}
