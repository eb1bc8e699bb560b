// Prepares Stapel's `fromPath` mounts.
import Fetching
import Linux
import Sandbox
import SystemPackage

extension StepMountBuilder {
    func addHostPath(_ path: String, at target: String, to set: inout StepMountSet) throws {
        guard runner.mayMountHostPaths else { throw BuildingError("a node never mounts its own files: \(target)") }
        do {
            if (try? Kernel.realPath(FilePath(path))) == nil {
                _ = try Kernel.ensureDirectoryAndParents(FilePath(path), mode: 0o755)
            }
            let handle = try RootDirectory(path: "/").openFile(path).handle
            set.files.append(handle)
            set.mounts.append(.bind(handle.descriptor, at: target, readOnly: false))
        } catch {
            throw BuildingError("cannot mount fromPath \(path): \(error)")
        }
    }
}
