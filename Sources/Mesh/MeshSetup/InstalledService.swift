// Starts a node so that it outlives the command: as a systemd unit, or as a detached process with a log file.
import CommandSupport
import Glibc
import Linux
import PKI
import SystemPackage

package struct InstalledService: Sendable {
    package enum Kind: String, CaseIterable, Sendable {
        case systemd
        case process
        /// The caller runs the node, as in a container's entrypoint.
        case manual
    }

    /// Lines of the log that an error shows.
    private static let tailLines = 5

    package let kind: Kind
    private let config: FilePath
    private let log: FilePath
    private let pidFile: FilePath
    private var process: DetachedProcess?

    /// - Parameter kind: nil: systemd, where it runs the host and the node is in its default directory.
    init(_ kind: Kind?, config: FilePath) throws {
        let directory = config.removingLastComponent()
        let isDefault = directory == NodeInstallation.defaultDirectory
        let isUsual = isDefault && !NodeInstallation.isOfUser
        self.kind = kind ?? (isDefault && SystemdUnit.isSystemdRunning ? .systemd : .process)
        self.config = config
        log = isUsual ? "/var/log/weft-node.log" : directory.appending("node.log")
        pidFile = isUsual ? "/run/weft-node.pid" : directory.appending("node.pid")
        guard self.kind != .systemd || SystemdUnit.isSystemdRunning else {
            let problem =
                NodeInstallation.isOfUser
                ? "this session has no systemd user manager, as after su. Log in as the user, or use"
                : "systemd does not run this host. Use"
            throw UsageError("--service=systemd: \(problem) --service process")
        }
    }

    /// How to follow, stop and start the node.
    package var instructions: [String] {
        switch kind {
        case .systemd:
            ["log:   \(SystemdUnit.log)", "stop:  \(SystemdUnit.control) disable --now weft-node"]
                + (NodeInstallation.isOfUser ? ["to keep it running after you log out: loginctl enable-linger"] : [])
        case .process:
            [
                "log:   \(log)", "stop:  kill $(cat \(pidFile))",
                "start: weft node --config \(config)   (after a reboot)",
            ]
        case .manual: ["start: weft node --config \(config)"]
        }
    }

    func requireStopped() async throws {
        guard kind == .systemd, try await SystemdUnit.isActive() else { return }
        throw UsageError("\(SystemdUnit.name) is already running on this host: stop it first")
    }

    mutating func start() async throws {
        let command = [try OwnProgram.path(), "node", "--config", config.string]
        switch kind {
        case .systemd: try await SystemdUnit.install(command)
        case .process:
            let file: FileDescriptor
            do {
                file = try .open(
                    log, .writeOnly, options: [.create, .append, .closeOnExec], permissions: .ownerReadWrite)
            } catch { throw UsageError("cannot open the node's log \(log): \(error)") }
            let process = try DetachedProcess(command, log: Handle(owning: file.rawValue))
            self.process = process
            try CertificateFiles.write("\(process.id)\n", to: pidFile, isSecret: false, replaces: true)
        case .manual: break
        }
    }

    func requireRunning() async throws {
        guard kind == .systemd ? try await !SystemdUnit.isActive() : process?.hasEnded == true else { return }
        throw failure("the node exited")
    }

    /// With the end of the log, where there is a file.
    func failure(_ what: String) -> UsageError {
        guard kind == .process else { return UsageError("\(what): see `\(SystemdUnit.log)`") }
        let lines = ((try? CertificateFiles.read(log)) ?? "").split(separator: "\n").suffix(Self.tailLines)
        return UsageError("\(what). The end of \(log):" + lines.map { "\n  " + $0 }.joined())
    }

    /// For a node that has done no work yet. Its etcd dies with it.
    func abort() async {
        if kind == .systemd { return await SystemdUnit.disable() }
        process?.signal(SIGKILL)
        while process?.hasEnded == false, (try? await Task.sleep(for: .milliseconds(10))) != nil {}
        CertificateFiles.remove(pidFile)
    }
}
