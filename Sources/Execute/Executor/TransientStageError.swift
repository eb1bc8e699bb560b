// Classifies the failures of a stage that its command did not cause.
import BlobStore
import Fetching
import Layers
import Linux
import Registry
import Sandbox
import Stages
import SystemPackage

/// `HostFault` says that the host did not provide something that a step needs.
struct HostFault: Error, CustomStringConvertible {
    let description: String

    init(_ description: String) { self.description = description }
}

/// `TransientStageError` is a failure that a retry in a mesh may cure. With only one host it is a failure like any other.
package struct TransientStageError: Error, CustomStringConvertible {
    /// `Cause` says what failed, which decides how the stage is retried.
    package enum Cause: Hashable, Sendable {
        /// A base could not be fetched. A party that has access to it can send it.
        case base
        case fullDisk
        /// A file or layer on the disk was damaged; it was removed.
        case damage
        case missedLayer
        /// The network or the disk of the host failed.
        case host
        /// The step needs IDs or devices that this user namespace lacks.
        case rootless
    }

    package let cause: Cause
    package let description: String

    /// Nil for a fault of the stage itself.
    init?(_ error: any Error, _ description: String) {
        switch error {
        case is RegistryError, is MissingLayoutBlob: cause = .base
        case let error as LayerError where error.isDiskFull: cause = .fullDisk
        case let error as StoreError where error.isDiskFull: cause = .fullDisk
        case StoreError.corrupt, StoreError.absentBlob: cause = .damage
        case is HostFault, StoreError.system(_, _, .ioError), StoreError.system(_, _, .readOnlyFileSystem):
            cause = .host
        case let error as SystemError where error.reason == .ioError: cause = .host
        case is NamespaceLimit, LayerError.rootless: cause = .rootless
        case let error as SystemError where error.limit != nil: cause = .rootless
        case is any RetryableFailure: cause = .missedLayer
        default: return nil
        }
        self.description = description
    }
}
