// Provides the host's statically linked bash.
import Fetching
import Images
import Linux
import Sandbox
package import Stages
import SystemPackage

/// `StaticBash` mounts bash and a stage's script into the container, so Stapel's shell stages run on any base.
package enum StaticBash {
    /// These two paths are the same as werf's.
    private static let program = HostInterpreter.directory + "/stapel/embedded/bin/bash"
    private static let script = HostInterpreter.directory + "/shell/script.sh"
    private static let programBytesMax = 64 << 20

    package static func find() -> String? {
        Command.find("bash-static", in: "/usr/local/bin:/usr/bin:/bin")
    }

    static func interpreter(for commands: StapelCommands, on platform: Platform?, _ place: StagePlace) throws
        -> HostInterpreter
    {
        guard let path = find() else {
            throw BuildingError("shell stages need the package bash-static: install it (apt-get install bash-static)")
        }
        var bash = HostInterpreter(arguments: [program, "-e", script])
        var code = try Kernel.readAll(Handle.open(path: path), limit: programBytesMax)
        StaticGlibc.isolate(&code)
        try bash.mount(content: code, at: program, place)
        try bash.mount(content: Array(StaticGlibc.nsswitch.utf8), at: StaticGlibc.nsswitchPath, place)
        let preamble = platform.map { machineVariables(of: $0, environment: commands.environment) } ?? []
        // glibc reads C.UTF-8 from files.
        let locale = "/usr/lib/locale/C.utf8"
        if (try? Kernel.realPath(FilePath(locale))) != nil {
            try bash.mount(locale, at: StaticGlibc.localesPath + "/C.utf8")
        }
        // The preamble goes in the line that werf leaves empty, so that errors have werf's line numbers.
        let lines = ["#!\(program) -e", preamble.joined(separator: "; ")] + commands.items
        try bash.mount(content: lines.flatMap { Array($0.utf8) + [UInt8(ascii: "\n")] }, at: script, place)
        return bash
    }

    /// Assignments for the shell variables that name the architecture which bash was compiled for. Like bash, they leave those
    /// of the environment alone. The values are those of Debian's bash for `platform`.
    static func machineVariables(of platform: Platform, environment: [String]) -> [String] {
        guard platform.architecture != HostPlatforms.host.architecture else { return [] }
        let (machine, vendor, system) =
            switch platform.architecture {
            case "amd64": ("x86_64", "pc", "linux-gnu")
            case "386": ("i686", "pc", "linux-gnu")
            case "arm64": ("aarch64", "unknown", "linux-gnu")
            case "arm":
                ("arm", "unknown", ["v5", "v6"].contains(platform.variant) ? "linux-gnueabi" : "linux-gnueabihf")
            case "ppc64le": ("powerpc64le", "unknown", "linux-gnu")
            case "ppc64": ("powerpc64", "unknown", "linux-gnu")
            case "s390x": ("s390x", "ibm", "linux-gnu")
            case "mips64le": ("mips64el", "unknown", "linux-gnuabi64")
            case "mips64": ("mips64", "unknown", "linux-gnuabi64")
            case "loong64": ("loongarch64", "unknown", "linux-gnu")
            default: (platform.architecture, "unknown", "linux-gnu")
            }
        return [("HOSTTYPE", machine), ("OSTYPE", system), ("MACHTYPE", "\(machine)-\(vendor)-\(system)")]
            .filter { name, _ in !environment.contains { $0.hasPrefix(name + "=") } }.map { "\($0)=\($1)" }
    }
}

extension Capabilities {
    /// The interpreters that are installed on this host.
    package static var ofHost: Capabilities {
        var found: Capabilities = []
        if StaticBash.find() != nil { found.insert(.bash) }
        if (try? AnsibleInstallation.find()) != nil { found.insert(.ansible) }
        return found
    }
}
