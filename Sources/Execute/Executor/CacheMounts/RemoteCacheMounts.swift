// Defines how running steps use a remote cache for their cache mounts.
package import Digests
package import Stages

/// `RemoteCacheMounts` restores cache mounts from a remote cache, and is told what successful steps did with them.
package protocol RemoteCacheMounts: Sendable {
    /// As for `CacheMountCopy.noteAudience`.
    var mountAudience: BlobDigest? { get }

    /// Gives the host a copy of a cache mount, and returns the cache's name and the bytes that were downloaded.
    ///
    /// - Parameter step: `CacheMountUse.step`.
    func restore(_ request: CacheMountRequest, for step: BlobDigest) async -> (name: String, bytes: Int64)?
    /// Called when a step has succeeded. It must not block.
    func note(_ use: MountUse)
}

/// `MountUse` records what one or more steps did with a copy of a cache mount.
package struct MountUse: Sendable {
    package let copy: CacheMountCopies.Place
    /// Asks for the copy as the last step left it.
    package var request: CacheMountRequest
    /// `CacheMountUse.step` of each.
    package var steps: Set<BlobDigest>
    /// `--no-cache` made the first step begin with an empty directory.
    package var wasEmptied: Bool
    /// The copy came from a remote cache.
    package var wasRestored: Bool
    /// A step needed the writes of an earlier one.
    package var hasDependents: Bool

    package mutating func add(_ later: MountUse) {
        request = later.request
        steps.formUnion(later.steps)
        wasEmptied = wasEmptied || later.wasEmptied
        wasRestored = wasRestored || later.wasRestored
        hasDependents = hasDependents || later.hasDependents
    }
}
