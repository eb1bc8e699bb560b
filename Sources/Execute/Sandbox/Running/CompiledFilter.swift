// Keeps the compiled seccomp filter. Without it crun and libseccomp would compile one for every step, which
// takes longer than all the rest of a start.
import GoCompat
import Linux
import Synchronization

/// `CompiledFilters` holds the filters that crun has compiled: one for steps that may create devices, and one for the others.
final class CompiledFilters: Sendable {
    private let texts = Mutex<[Bool: String]>([:])

    /// Returns the filter in base64, or nil if it has not been compiled.
    func text(devices: Bool) -> String? { texts.withLock { $0[devices] } }

    func keep(_ filter: [UInt8], devices: Bool) { texts.withLock { $0[devices] = Base64.encode(filter) } }
}

extension Runtime {
    /// Prepares what makes later runs faster; they work without it. Does nothing for runc, which takes no compiled
    /// filter. `cache` is a directory that only root can write to, best on a tmpfs: the filter is then made once on this host,
    /// which takes some 30 ms.
    package func warmUp(workDirectory: String, stateRoot: String, cache: String? = nil) async {
        guard kind == .crun, filters.text(devices: filtersDevices) == nil else { return }
        _ = try? await onOwnThread { _ in
            try FilterCompiler(runtime: self, stateRoot: stateRoot).compile(in: workDirectory, cache: cache)
        }
    }
}
