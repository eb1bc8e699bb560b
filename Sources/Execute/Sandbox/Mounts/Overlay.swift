// Overlay mounts: the snapshots of the parents below, a directory for what the step changes on top.
import CLinux
import Glibc
import Linux

// Safety: arrays of C strings are built, passed and freed within one call.

/// What an overlay is made of; all are paths of directories on this host.
package struct Overlay: Sendable {
    /// Lower layers that the kernel takes in one overlay (OVL_MAX_STACK).
    package static let lowerMax = 500

    /// Top first; never empty.
    package var lower: [String]
    /// Nil for a read-only mount.
    package var writable: Writable?
    /// Those who will use the mount, where owners are not this host's.
    package var users: StepUsers?

    package struct Writable: Sendable {
        package var upper: String
        /// Empty, on the same file system as `upper`. It can't be used for a second mount: mounts are volatile, as
        /// unmounting would otherwise sync the whole file system (0.2 ms against up to seconds on a busy disk). Who
        /// needs the layer to survive a crash of the host syncs what he made of it.
        package var work: String

        package init(upper: String, work: String) {
            self.upper = upper
            self.work = work
        }
    }

    package init(lower: [String], writable: Writable? = nil, users: StepUsers? = nil) {
        self.lower = lower
        self.writable = writable
        self.users = users
    }

    /// Mounts at `target`; the caller unmounts with `Overlay.unmount`.
    package func mount(at target: String) throws {
        guard let users else { return try mountPlain(at: target) }
        var seen = Overlay(lower: try lower.map { try users.layer($0) })
        seen.writable = try writable.map {
            Writable(upper: try users.path(of: $0.upper), work: try users.path(of: $0.work))
        }
        // The kernel makes files in `work` and `upper` as whoever mounted.
        try users.acting { try seen.mountPlain(at: target) }
    }

    private func mountPlain(at target: String) throws {
        guard !lower.isEmpty, lower.count <= Self.lowerMax else {
            throw SandboxError.request("an overlay takes 1 to \(Self.lowerMax) lower layers, not \(lower.count)")
        }
        // One lower layer and nothing to write is no overlay for the kernel.
        let lower = lower.count == 1 && writable == nil ? lower + [try emptyLayer(beside: target)] : lower
        let layers = try CStrings(lower)
        defer { withExtendedLifetime(layers) {} }
        let code = unsafe linux_mount_layers(
            layers.pointers, CInt(lower.count), writable?.upper, writable?.work, target, UserNamespace.isActive ? 1 : 0)
        try Kernel.checkShim(code, "mount an overlay at", target)
    }

    private func emptyLayer(beside target: String) throws -> String {
        let path = target + ".empty"
        if unsafe mkdir(path, 0o755) != 0, errno != EEXIST {
            throw SystemError(call: "create the directory", path: path, code: errno)
        }
        return path
    }

    /// Makes device files in the mount at `target` dead.
    static func disableDevices(_ target: String) throws {
        let code = unsafe linux_disable_devices(target)
        if code == -EINVAL {
            throw SandboxError.request("\(target) is not a mount point: on this host a step's root must be one")
        }
        try Kernel.checkShim(code, "disable devices in", target)
    }

    /// Unmounts lazily: what still holds the mount keeps it alive, unseen.
    package static func unmount(_ target: String) throws {
        try Kernel.checkShim(unsafe linux_detach(target), "unmount", target)
    }
}

/// Mounts `overlay` at `target`, an existing directory, for as long as `body` runs. A failure to unmount is reported
/// unless `body` failed first.
package func withOverlay<Result>(
    _ overlay: Overlay, at target: String, _ body: (String) async throws -> Result
) async throws -> Result {
    try overlay.mount(at: target)
    do {
        let result = try await body(target)
        try Overlay.unmount(target)
        return result
    } catch {
        try? Overlay.unmount(target)
        throw error
    }
}
