// Which commands of a user other than root enter a user namespace.
import ArgumentParser
import BuildDriver
import Linux
import Sandbox

enum RootlessStart {
    /// While the process has one thread. Does nothing for root.
    static func prepare(_ command: any ParsableCommand) throws {
        guard UserAccount.effectiveID != 0 else { return }
        switch command {
        case let command as BuildCommand: LocalExecution.prepareRootless(mesh: command.repo.mesh)
        case let command as ExportCommand: LocalExecution.prepareRootless(mesh: command.repo.mesh)
        case let command as HelmCommand.Values: LocalExecution.prepareRootless(mesh: command.repo.mesh)
        case let command as DockerBuildCommand: LocalExecution.prepareRootless(mesh: command.host.mesh)
        case let command as DockerServeCommand: LocalExecution.prepareRootless(mesh: command.host.mesh)
        case is RunCommand:
            Rootless.enter()
            try HostMounts.enterOwn()
        // A node needs root. A failure is one of the findings.
        case let command as DoctorCommand where command.config == nil:
            Rootless.enter()
            try? HostMounts.enterOwn()
        // Only in the namespace can the files of subordinate IDs be read and removed.
        case is HostCleanupCommand: Rootless.enter()
        default: break
        }
    }
}
