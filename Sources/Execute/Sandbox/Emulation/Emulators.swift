// Where this host's QEMU user-mode emulators are.
import Glibc
import Linux

struct Emulators: Sendable {
    /// Directories, separated by colons. When it is set, no other emulator counts.
    static let variable = "WEFT_QEMU_PATH"
    static let defaultPath = "/usr/local/bin:/usr/bin"
    static let hostTable = "/proc/sys/fs/binfmt_misc"

    /// The variable's value; nil when it is unset or empty.
    let searchPath: String?

    static let ofHost: Emulators = {
        let setting = Command.inheritedEnvironment().first { $0.hasPrefix(variable + "=") }?.dropFirst(
            variable.count + 1)
        return Emulators(searchPath: setting.flatMap { $0.isEmpty ? nil : String($0) })
    }()

    /// Nil where it is not mounted.
    static var mountedHostTable: Handle? {
        guard let table = try? Kernel.openDirectory(FileName(hostTable)) else { return nil }
        return (try? Kernel.status("register", at: table)) == nil ? nil : table
    }

    /// Those with an emulator on disk or, as tonistiigi/binfmt leaves them, only in the host's table.
    var architectures: [Architecture] {
        let table = searchPath == nil ? Self.mountedHostTable : nil
        let handlers = table.map(BinfmtHandler.all)?.filter(\.isPreloaded) ?? []
        return Architecture.all.filter { architecture in
            program(for: architecture) != nil || handlers.contains { $0.pattern.matches(architecture.header) }
        }
    }

    /// Debian 12 has the suffix `-static`; Debian 13 links the plain name statically, and Debian 12 does not.
    func program(for architecture: Architecture) -> String? {
        let name = "qemu-" + architecture.qemuName
        let path = searchPath ?? Self.defaultPath
        return Command.find(name + "-static", in: path)
            ?? Command.find(name, in: path).flatMap { Self.isStatic($0) ? $0 : nil }
    }

    /// Whether it is a 64-bit little-endian ELF program without PT_INTERP: an image does not have the host's libraries.
    static func isStatic(_ path: String) -> Bool {
        guard let head = try? Kernel.readChunk(Kernel.open(FileName(path), flags: O_RDONLY | O_NONBLOCK), count: 4096),
            let architecture = Architecture.of(program: head), architecture.is64Bit, !architecture.isBigEndian
        else { return false }
        func number(at offset: Int, _ count: Int) -> Int? {
            offset + count <= head.count
                ? head[offset..<offset + count].reversed().reduce(0) { $0 << 8 | Int($1) } : nil
        }
        // e_phoff, e_phentsize, e_phnum.
        guard let start = number(at: 32, 4), let size = number(at: 54, 2), let count = number(at: 56, 2) else {
            return false
        }
        return (0..<count).allSatisfy { number(at: start + $0 * size, 4).map { $0 != 3 } ?? false }
    }
}
