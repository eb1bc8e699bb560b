// Mounts an interpreter of the host into a Stapel stage.
import Linux
import Sandbox

/// `HostInterpreter` holds an interpreter's command line and mounts. The mounted files stay open as long as the value
/// lives.
struct HostInterpreter {
    /// A tmpfs while the stage runs, so that nothing below it reaches a layer.
    static let directory = "/.werf"

    var arguments: [String]
    /// `NAME=value`; these replace the stage's variables of the same names.
    var environment: [String] = []
    private(set) var mounts: [StepMount] = [.tmpfs(at: directory)]
    /// Open while the stage runs.
    private var handles: [Handle] = []

    init(arguments: [String], environment: [String] = []) {
        self.arguments = arguments
        self.environment = environment
    }

    /// Mounts a file or directory of the host.
    mutating func mount(_ path: String, at target: String, readOnly: Bool = true) throws {
        let handle = try RootDirectory(path: "/").openFile(path).handle
        handles.append(handle)
        mounts.append(.bind(handle.descriptor, at: target, readOnly: readOnly))
    }

    /// Mounts a read-only, executable file with that content.
    mutating func mount(content: [UInt8], at target: String, _ place: StagePlace) throws {
        let handle = try place.makeScript(content, name: "file").openFile("/file").handle
        handles.append(handle)
        mounts.append(.bind(handle.descriptor, at: target, readOnly: true))
    }
}
