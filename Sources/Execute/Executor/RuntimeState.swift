// Locates the state of the OCI runtimes on this host, and removes what a killed weft left.
package import BlobStore
import Fetching
import Linux
package import Reports
import Sandbox
package import SystemPackage

/// `RuntimeState` gives each work area its own state root, so the containers of a dead process can be ended without
/// touching others.
package enum RuntimeState {
    /// OCI runtimes keep their state here, in memory. The compiled seccomp filters of all builds of this host are here too,
    /// since no other user can write to it.
    package static var directory: String { Rootless.current?.stateDirectory ?? "/run/weft" }

    /// Only root can list it, and what is in it is private to root. Steps with users of their own begin below it.
    package static func makeDirectory() throws {
        if let rootless = Rootless.current {
            try rootless.makeStateDirectory()
            guard rootless.root == .subordinate else { return }
        }
        try Kernel.ensureDirectoryAndParents(FilePath(directory), mode: 0o711)
        try HostDirectory.setMode(FilePath(directory), 0o711)
    }

    package static func root(of area: FilePath) -> String {
        directory + "/" + (area.lastComponent?.string ?? "unknown")
    }

    /// Cleans up after killed weft processes: ends their containers, and removes their work areas and unfinished
    /// caches.
    package static func reapDead(of store: Store, _ report: (BuildEvent) -> Void) throws {
        for area in try store.reapDead() {
            do {
                let ended = try ContainerReaper.reap(stateRoot: root(of: area.path))
                for container in ended {
                    report(.detail("stopped container \(container), left by a killed weft process"))
                }
                try area.remove()
            } catch { report(.warning("cannot clean up after a killed weft process: \(error)")) }
        }
        do {
            try CacheMounts.removeDrafts(in: store.root.appending("caches").string)
        } catch { report(.warning("cannot clean up cache mounts of a killed weft process: \(error)")) }
    }
}
