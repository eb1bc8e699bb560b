// Checks whether steps can run in a store on this host.
package import BlobStore
import Sandbox
import SystemPackage

extension Store {
    /// Throws what the kernel or the store's file system lacks, with the cure. Builds ask at their first cache miss.
    package func requireHostForSteps() throws {
        try HostProbes.requireForSteps(store: root.string, scratch: work.path.string)
    }
}
