// Defines how running steps use a remote cache for their cache mounts.
package import Digests

/// `RemoteCacheMounts` restores cache mounts from a remote cache, and is told what successful steps did with them.
package protocol RemoteCacheMounts: Sendable {
    /// One of `MountSnapshot.audiences`; nil if no mount is exported.
    var mountAudience: BlobDigest? { get }

    /// Gives the host a snapshot of a cache mount, and returns the cache's name and the bytes that were downloaded.
    ///
    /// - Parameter step: `CacheMountUse.step`.
    func restore(_ request: CacheMountRequest, for step: BlobDigest) async -> (name: String, bytes: Int64)?
    /// Called when a step has succeeded. It must not block.
    func note(_ use: MountUse)
}

/// `MountUse` names a snapshot that a remote cache should offer to a step of later jobs.
package struct MountUse: Sendable {
    /// A later use of a slot replaces an earlier one.
    package struct Slot: Hashable, Sendable {
        package let directory: BlobDigest
        package let step: BlobDigest
    }

    /// Asks for the snapshot.
    package var request: CacheMountRequest
    /// `CacheMountUse.step`, or what `writers` gives for it.
    package let step: BlobDigest
    /// Further steps that it is offered to.
    package var otherSteps: [BlobDigest] = []
    /// The partitions that the step's mount may have been copied from.
    package var seeds: [String] = []
    /// `--no-cache` made the step begin with an empty directory.
    package var wasEmptied = false
    /// The step began with a snapshot from a remote cache.
    package var wasRestored = false
    /// A step has needed this snapshot, or has continued such a one. Its export is then not weighed against the time it saves.
    package var isOfChain = false

    package init(_ request: CacheMountRequest, step: BlobDigest) {
        self.request = request
        self.step = step
    }

    /// Stands for the writers of a step, or with nil for those of any step.
    package static func writers(of step: BlobDigest?) -> BlobDigest {
        BlobDigest(of: Array("writers of \(step?.hex ?? "")".utf8))
    }

    package var slot: Slot { Slot(directory: request.directory, step: step) }

    package mutating func add(_ later: MountUse) {
        var later = later
        later.wasEmptied = wasEmptied || later.wasEmptied
        later.wasRestored = wasRestored || later.wasRestored
        self = later
    }
}
