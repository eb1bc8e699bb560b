// Prepares Stapel's `tmp_dir` and `fromPath` mounts.
import Fetching
import Linux
import Sandbox
import Stages
import SystemPackage

extension StepMountBuilder {
    func addTemporary(_ id: String, at target: String, to set: inout StepMountSet) throws {
        let key = TemporaryDirectories.Key(partition: runner.scope.mountPartition, id: id)
        guard let lease = try runner.temporaries.take(key, mustExist: order.existingDirectories.contains(id)) else {
            throw HostFault(
                "the tmp_dir at \(target), with what earlier stages wrote to it, was lost in a restart, a disconnect "
                    + "or a failed attempt of this stage")
        }
        set.temporaries.append(lease)
        try bind(lease.path.string, at: target, to: &set)
    }

    func addHostPath(_ path: String, at target: String, to set: inout StepMountSet) throws {
        guard runner.mayMountHostPaths else { throw BuildingError("a node never mounts its own files: \(target)") }
        do {
            if (try? Kernel.realPath(FilePath(path))) == nil {
                _ = try Kernel.ensureDirectoryAndParents(FilePath(path), mode: 0o755)
            }
            try bind(path, at: target, to: &set)
        } catch {
            throw BuildingError("cannot mount fromPath \(path): \(error)")
        }
    }

    private func bind(_ path: String, at target: String, to set: inout StepMountSet) throws {
        let handle = try RootDirectory(path: "/").openFile(path).handle
        set.files.append(handle)
        set.mounts.append(.bind(handle.descriptor, at: target, readOnly: false))
    }
}
