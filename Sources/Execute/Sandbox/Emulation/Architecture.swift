// The processor architectures of container images: their ELF headers and the names of their emulators.
import Images

struct Architecture: Hashable, Sendable {
    /// The newest variant that QEMU's default processor runs.
    let emulated: Platform
    /// As in `qemu-aarch64-static`.
    let qemuName: String
    /// `e_machine` (elf(5)).
    let machine: UInt16
    let is64Bit: Bool
    let isBigEndian: Bool

    private init(
        _ name: String, _ variant: String? = nil, qemu: String, machine: UInt16, is64Bit: Bool = true,
        isBigEndian: Bool = false
    ) {
        emulated = Platform(os: "linux", architecture: name, variant: variant)
        qemuName = qemu
        self.machine = machine
        self.is64Bit = is64Bit
        self.isBigEndian = isBigEndian
    }

    static let i386 = Architecture("386", qemu: "i386", machine: 3, is64Bit: false)
    static let arm = Architecture("arm", "v8", qemu: "arm", machine: 40, is64Bit: false)

    /// 32-bit MIPS is missing: its two ABIs share a header up to `e_flags`, and no official image exists for either.
    static let all = [
        Architecture("amd64", "v2", qemu: "x86_64", machine: 62), i386,
        Architecture("arm64", qemu: "aarch64", machine: 183), arm,
        Architecture("ppc64le", qemu: "ppc64le", machine: 21),
        Architecture("ppc64", qemu: "ppc64", machine: 21, isBigEndian: true),
        Architecture("s390x", qemu: "s390x", machine: 22, isBigEndian: true),
        Architecture("riscv64", qemu: "riscv64", machine: 243),
        Architecture("mips64le", qemu: "mips64el", machine: 8),
        Architecture("mips64", qemu: "mips64", machine: 8, isBigEndian: true),
        Architecture("loong64", qemu: "loongarch64", machine: 258),
    ]

    static func of(_ platform: Platform) -> Architecture? {
        all.first { $0.emulated.os == platform.os && $0.name == platform.architecture }
    }

    /// Nil for a file that is no ELF program, or of none of `all`.
    static func of(program head: [UInt8]) -> Architecture? { all.first { $0.pattern.matches(head) } }

    /// Go's name.
    var name: String { emulated.architecture }

    /// The start of an executable: `e_ident`, `e_type` and `e_machine`.
    var header: [UInt8] {
        [0x7f, 0x45, 0x4c, 0x46, is64Bit ? 2 : 1, isBigEndian ? 2 : 1, 1] + [UInt8](repeating: 0, count: 9)
            + bytes(2) + bytes(machine)
    }

    /// Takes any OS ABI and ABI version, and both ET_EXEC (2) and ET_DYN (3).
    var pattern: BinfmtPattern {
        let identity = [UInt8](repeating: 0xff, count: 7) + [0, 0] + [UInt8](repeating: 0xff, count: 7)
        return BinfmtPattern(magic: header, mask: identity + bytes(0xfffe) + bytes(0xffff))
    }

    private func bytes(_ value: UInt16) -> [UInt8] {
        let high = UInt8(value >> 8)
        let low = UInt8(value & 0xff)
        return isBigEndian ? [high, low] : [low, high]
    }
}
