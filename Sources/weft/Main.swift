// The first line of the program: what must happen while there is one thread, then the command.
import ArgumentParser
import CommandSupport
import Glibc
import Sandbox
import TLS

@main
enum Main {
    static func main() async {
        // Names in archives depend on it (libarchive); never the user's own locale.
        unsafe setlocale(LC_CTYPE, "C.UTF-8")
        // A reader that goes away is an error of `write`, and no reason to die in the middle; children have it as it was.
        signal(SIGPIPE, SIG_IGN)
        OpenSSLLibrary.staysUntilTheEnd()
        let arguments = Array(CommandLine.arguments.dropFirst())
        if Self.mounts(arguments) {
            do {
                try HostMounts.enterOwn()
            } catch {
                Failure.print("\(error)")
                exit(1)
            }
        } else if arguments.first == DoctorCommand.configuration.commandName {
            // A failure is one of its findings.
            try? HostMounts.enterOwn()
        }
        await Weft.run(arguments)
    }

    /// Commands that run stages take a mount namespace of their own, so that no mount outlives them.
    private static func mounts(_ arguments: [String]) -> Bool {
        guard let command = arguments.first, ["build", "run", "export", "node"].contains(command) else { return false }
        return !CommandLineReader.asksForHelp(arguments)
    }
}
