// Prepares the process that runs the Ansible tasks of a Stapel stage.
import CAnsible
import Fetching
import Linux
import Sandbox
import Stages
import SystemPackage

// Safety: the runner's paths and texts are constant C strings, and indexes are below their count.

/// `AnsibleRunner` mounts the host's Ansible, the runner from CAnsible and a stage's tasks into the stage's container, so
/// the image needs only a shell.
enum AnsibleRunner {
    /// This must equal the constant ROOT of the runner in CAnsible.
    private static let ansibleRoot = HostInterpreter.directory + "/ansible"
    private static let shell = "/bin/sh"

    static func interpreter(for commands: StapelCommands, _ place: StagePlace) async throws -> HostInterpreter {
        let installation: AnsibleInstallation
        do { installation = try AnsibleInstallation.find() } catch { throw BuildingError("\(error)") }
        let root = ansibleRoot
        var ansible = HostInterpreter(arguments: [shell, root + "/runner/python.sh", "--play"])
        for (target, source) in try await installation.mounts(for: commands.items) {
            try ansible.mount(source, at: root + "/" + target)
        }
        try ansible.mount(try writeRunner(place).string, at: root + "/runner")
        let tasks = "[" + commands.items.joined(separator: ",") + "]"
        try ansible.mount(content: Array(tasks.utf8), at: root + "/tasks.json", place)
        // The directory is on disk because downloads and archives pass through it, and world-writable because tasks may
        // become any user.
        let temporary = try place.makeFolder("ansible-tmp")
        try HostDirectory.setMode(temporary, 0o1777)
        try ansible.mount(temporary.string, at: root + "/tmp", readOnly: false)
        return ansible
    }

    /// Ansible starts every module through the shell.
    static func requireShell(in root: String) throws {
        guard (try? RootDirectory(path: root).openFile(shell)) == nil else { return }
        throw BuildingError(
            "Ansible needs \(shell) in the image: choose a base that has a shell, or use `shell` in place of `ansible`"
        )
    }

    private static func writeRunner(_ place: StagePlace) throws -> FilePath {
        let runner = try place.makeFolder("ansible-runner")
        for index in 0..<ansible_runner_count() {
            let path = runner.appending(unsafe String(cString: ansible_runner_path(index)))
            try HostDirectory.make(path.removingLastComponent())
            try HostDirectory.setMode(path.removingLastComponent(), 0o755)
            let text = unsafe String(cString: ansible_runner_text(index))
            try Kernel.writeFile(try FileName(path.string), Array(text.utf8), mode: 0o755)
        }
        return runner
    }
}
