// Which platforms a host runs, and what it says of the others.
import Images
import Linux
import Stages
import TestSupport
import Testing

@testable import Sandbox

@Suite(.tags(.io)) struct `Host platforms` {
    /// The header of a 64-bit program with one program header of that type.
    private static func program(segment type: UInt8) -> [UInt8] {
        var bytes = Architecture.all[0].header + [UInt8](repeating: 0, count: 100)
        bytes[32] = 64
        bytes[54] = 56
        bytes[56] = 1
        bytes[64] = type
        return bytes
    }

    @Test func `are emulated only with a static emulator of another architecture`() throws {
        let world = try World()
        let (load, interpreter): (UInt8, UInt8) = (1, 3)
        let own = try #require(Architecture.of(HostPlatforms.host)).qemuName
        for name in ["a/qemu-s390x-static", "b/qemu-\(own)-static"] { try world.write(name, mode: 0o755) }
        try world.write("a/qemu-mips64el-static", mode: 0o644)
        let plain = [
            "riscv64": Self.program(segment: load), "ppc64le": Self.program(segment: interpreter),
            "loongarch64": Array(Self.program(segment: load).prefix(60)),
        ]
        for (name, bytes) in plain {
            try Kernel.writeFile(FileName(world.path + "/b/qemu-" + name), bytes, mode: 0o755)
        }
        let support = HostPlatforms.detect(Emulators(searchPath: "\(world.path)/a:\(world.path)/b"))
        #expect(support.emulated.map(\.description) == ["linux/s390x", "linux/riscv64"])
    }

    @Test(.enabled(if: HostPlatforms.host.architecture == "amd64"))
    func `have the level that the kernel's processor flags show`() throws {
        let text = String(
            decoding: try Kernel.readAll(Handle.open(path: "/proc/cpuinfo"), limit: 16 << 20), as: UTF8.self)
        let flags = Set(try #require(text.split(separator: "\n").first { $0.hasPrefix("flags") }).split(separator: " "))
        let levels = [
            "cx16 lahf_lm popcnt pni sse4_1 sse4_2 ssse3", "avx avx2 bmi1 bmi2 f16c fma abm movbe xsave",
            "avx512f avx512bw avx512cd avx512dq avx512vl",
        ]
        let level = 1 + levels.prefix { flags.isSuperset(of: $0.split(separator: " ")) }.count
        let support = HostPlatforms.detect()
        #expect(support.mode(for: try Platform("linux/amd64/v\(level)")) == .native)
        #expect(support.mode(for: try Platform("linux/amd64/v\(level + 1)")) == nil)
    }

    @Test(arguments: [
        ("linux/s390x", "apt-get install qemu-user-static"), ("linux/amd64/v3", "only those up to linux/amd64/v2"),
        ("linux/arm64/v9", "only those up to linux/arm64"), ("windows/amd64", "FROM --platform=$BUILDPLATFORM"),
        ("linux/amd64/v2", nil), ("linux/arm64", nil),
    ])
    func `name the cure for a platform that cannot run`(platform: String, cure: String?) throws {
        let support = PlatformSupport(
            host: try Platform("linux/amd64"), alsoNative: [try Platform("linux/amd64/v2")],
            emulated: [try Platform("linux/arm64")])
        let problem = HostPlatforms.problem(running: try Platform(platform), on: support, searchPath: nil)
        #expect(problem.map { $0.description.contains(cure ?? "") } == cure.map { _ in true }, "\(problem as Any)")
    }

    /// Debian's own registrations are an independent source for the headers.
    @Test(.enabled(if: Emulators(searchPath: nil).program(for: .arm) != nil, "needs qemu-user-static"))
    func `have the ELF headers that Debian registers`() throws {
        let foreign = Architecture.all.filter { HostPlatforms.emulates($0.emulated) }
        #expect(foreign.count >= 8)
        for architecture in foreign {
            let file = try Handle.open(path: "/usr/lib/binfmt.d/qemu-\(architecture.qemuName).conf")
            let line = String(decoding: try Kernel.readAll(file, limit: 4096), as: UTF8.self)
            let magic = line.replacing("ELF", with: #"\x45\x4c\x46"#).split(separator: ":")[2]
            let ours = BinfmtHandler(name: "n", pattern: architecture.pattern, interpreter: "/i", flags: "F")
            #expect(ours.registration.split(separator: ":")[2] == magic)
            #expect(Architecture.of(program: architecture.header) == architecture)
        }
    }

    @Test func `read the entries of a binfmt_misc table`() {
        let entry = "enabled\ninterpreter /usr/bin/my qemu\nflags: POF\noffset 0\nmagic 7f45\nmask fffe\n"
        let pattern = BinfmtPattern(magic: [0x7f, 0x45], mask: [0xff, 0xfe])
        #expect(
            BinfmtHandler(name: "q", entry: entry)
                == BinfmtHandler(name: "q", pattern: pattern, interpreter: "/usr/bin/my qemu", flags: "POF"))
        #expect(BinfmtHandler(name: "q", entry: entry.replacing("POF", with: ""))?.isPreloaded == false)
        for (old, new) in [
            ("enabled", "disabled"), ("offset 0", "offset 2"), ("magic 7f45", "extension .jar"), ("fffe", "ff"),
        ] {
            #expect(BinfmtHandler(name: "q", entry: entry.replacing(old, with: new)) == nil)
        }
    }
}
