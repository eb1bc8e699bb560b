// The platforms whose programs this host runs, natively and under QEMU.
import CLinux
import Glibc
package import Images
package import Linux
package import Stages

// Safety: a constant name is passed to memfd_create for the length of the call only.

package enum HostPlatforms {
    /// The platform that weft itself was compiled for.
    package static let host: Platform = {
        #if arch(arm64)
            Platform(os: "linux", architecture: "arm64")
        #else
            Platform(os: "linux", architecture: "amd64")
        #endif
    }()

    /// Found once per process, with one failing exec and a few dozen lookups of files.
    package static func detect() -> PlatformSupport { detected }

    /// Why programs of `platform` cannot run on this host, and what to do; nil when they can.
    package static func problem(running platform: Platform) -> HostProblem? {
        platform == host ? nil : problem(running: platform, on: detected, searchPath: Emulators.ofHost.searchPath)
    }

    package static func emulates(_ platform: Platform) -> Bool {
        platform != host && detected.mode(for: platform) == .emulated
    }

    private static let detected = detect(Emulators.ofHost)

    static func detect(_ emulators: Emulators) -> PlatformSupport {
        var native: [Platform] = []
        let level = linux_x86_level()
        if level > 1 { native.append(Platform(os: "linux", architecture: "amd64", variant: "v\(level)")) }
        let narrow = host.architecture == "arm64" ? Architecture.arm : .i386
        if kernelLoads(narrow) { native.append(narrow.emulated) }
        // A handler for the host's own architecture would also catch the emulator.
        let own = Set((native + [host]).map(\.architecture))
        return PlatformSupport(
            host: host, alsoNative: native,
            emulated: emulators.architectures.filter { !own.contains($0.name) }.map(\.emulated))
    }

    static func problem(running platform: Platform, on support: PlatformSupport, searchPath: String?) -> HostProblem? {
        guard support.mode(for: platform) == nil else { return nil }
        let cause = "this \(support.host) host cannot run \(platform) programs"
        guard let architecture = Architecture.of(platform) else {
            return HostProblem(
                cause: cause + ", and qemu-user-static has no emulator that weft can use for them",
                cure:
                    "use a stage with FROM --platform=$BUILDPLATFORM for the commands, and only copy files into the image"
            )
        }
        let offered = support.alsoNative + [support.host] + support.emulated
        if let newest = offered.first(where: { $0.architecture == platform.architecture }) {
            return HostProblem(
                cause: cause + ", only those up to \(newest)",
                cure: "build for that platform, or on a host or node with a \(platform) processor")
        }
        let program = "qemu-\(architecture.qemuName)-static"
        guard let searchPath else {
            return HostProblem(
                cause: cause + " without an emulator",
                cure: "install the package qemu-user-static (apt-get install qemu-user-static), which has \(program)")
        }
        return HostProblem(
            cause: cause + ", as \(Emulators.variable) (\(searchPath)) has no \(program)",
            cure: "correct that variable, or unset it and install the package qemu-user-static")
    }

    /// Executes a 32-bit ELF header whose interpreter is below /dev/null. A kernel that loads such programs gets as far as
    /// ENOTDIR; any other says ENOEXEC. Nothing else tells of boot options such as `ia32_emulation=0`.
    private static func kernelLoads(_ architecture: Architecture) -> Bool {
        let interpreter = Array("/dev/null/ld".utf8) + [0]
        func words(_ values: UInt32...) -> [UInt8] {
            values.flatMap { value in (0..<4).map { UInt8(truncatingIfNeeded: value >> (8 * $0)) } }
        }
        var program = architecture.header
        // The kernel ignores EI_VERSION, and binfmt_misc handlers do not.
        program[6] = 0
        // e_version to e_flags (Arm's EABI 5), then a header of 52 bytes, one program header of 32, and no sections.
        program += words(1, 0, 52, 0, 0x0500_0000, 32 << 16 | 52, 1, 0)
        program += words(3, 84, 0, 0, UInt32(interpreter.count), 0, 4, 1) + interpreter
        let descriptor = unsafe linux_memfd("probe", 0)
        guard descriptor >= 0 else { return false }
        let file = Handle(owning: descriptor)
        do {
            try Kernel.writeAll(program, to: file)
            let command = Command(["/proc/self/fd/0"], environment: [], .sameGroup)
            _ = try ChildProcess(command, input: file, output: .null, errors: nil)
            return false
        } catch {
            return error.code == ENOTDIR
        }
    }
}
