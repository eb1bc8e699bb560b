// Which commands of a user other than root enter a user namespace.
import ArgumentParser
import BuildDriver
import FoundationEssentials
import Linux
import MeshAccess
import MeshSetup
import NodeDaemon
import Sandbox

enum RootlessStart {
    /// While the process has one thread. Does nothing for root.
    static func prepare(_ command: any ParsableCommand) throws {
        guard UserAccount.effectiveID != 0 else { return }
        switch command {
        case let command as BuildCommand: LocalExecution.prepareRootless(mesh: command.repo.mesh)
        case let command as ExportCommand: LocalExecution.prepareRootless(mesh: command.repo.mesh)
        case let command as HelmCommand.Values: LocalExecution.prepareRootless(mesh: command.repo.mesh)
        case let command as StagesCommand.Copy where !command.all:
            LocalExecution.prepareRootless(mesh: command.repo.mesh)
        case let command as DockerBuildCommand: LocalExecution.prepareRootless(mesh: command.host.mesh)
        case let command as DockerServeCommand: LocalExecution.prepareRootless(mesh: command.host.mesh)
        case is RunCommand:
            Rootless.enter()
            try HostMounts.enterOwn()
        case let command as NodeCommand:
            // The command reports a config that cannot be read.
            let settings =
                if let config = command.config { try? SettingsFile.node(config) } else {
                    EnvironmentNode.plannedSettings(ProcessInfo.processInfo.environment)
                }
            if let settings { NodeRequirements.enterRootless(settings) }
        // They probe the host for a node, and write the user's own files.
        case is MeshInitCommand, is MeshJoinCommand:
            Rootless.enter()
            NodeRequirements.enterMountNamespace()
        // A failure is one of the findings.
        case let command as DoctorCommand:
            Rootless.enter(root: command.config == nil ? .user : .subordinate)
            try? HostMounts.enterOwn()
        // Only in the namespace can the files of subordinate IDs be read and removed.
        case let command as HostCleanupCommand: Rootless.enter(root: .init(ofStore: command.backendStoragePath))
        default: break
        }
    }
}
