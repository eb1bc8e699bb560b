// Identifies the build behind a step that mounts a cache, for deciding which steps may share a copy.
package import Digests

/// A job tells a node which build and image a step belongs to. By that the node tells overwrites that a clean build has
/// too from those of other builds.
package struct CacheMountJob: Hashable, Sendable {
    /// The protection says which steps are kept from the copy between a writer and its readers, once the build has had
    /// to run writers again.
    package enum Protection: UInt8, Sendable {
        case none
        /// All but those steps of the build that need writes there.
        case build
        /// All other images.
        case image
    }

    /// Random for each build. Linked targets have that of their base.
    package let build: BlobDigest
    /// The same for the steps of one image and platform in one round of that build.
    package let image: BlobDigest
    /// The same in all rounds. Reservations belong to it.
    package var owner: BlobDigest
    /// The target's, also for a step that runs on the build platform.
    package let platform: String
    /// Later steps of the build need what this one leaves.
    package var hasReaders = false
    package var protection = Protection.none

    /// Stands for all uses outside a build's plan, such as a shell, an export or a handover.
    package static let unknown = CacheMountJob(build: unknownID, image: unknownID, platform: "")
    private static let unknownID = BlobDigest(of: Array("weft-unknown-job".utf8))

    package init(build: BlobDigest, image: BlobDigest, platform: String) {
        self.build = build
        self.image = image
        owner = image
        self.platform = platform
    }

    /// The overwrites that its steps accept: a clean build has them too.
    package var ids: [BlobDigest] { [build, image] }
}

/// A user is a step that runs on a copy, from its start until the checkpoint after it.
package struct CopyUser: Hashable, Sendable {
    /// These short hashes tell whether two steps would write the same files.
    package struct Work: Hashable, Sendable {
        package var command: UInt64 = 0
        /// Of the command, with its variables and base images.
        package var recipe: UInt64 = 0
        /// Of its input files and its platform.
        package var sources: UInt64 = 0

        package init() {}

        /// One command with two recipes writes different files to the same paths.
        package func agrees(with other: Work) -> Bool {
            sources == other.sources && (command != other.command || recipe == other.recipe)
        }
    }

    package struct Flags: OptionSet, Hashable, Sendable {
        package let rawValue: UInt8

        package init(rawValue: UInt8) { self.rawValue = rawValue }

        package static let writes = Flags(rawValue: 1)
        package static let needsWrites = Flags(rawValue: 2)
        /// It shares the copy with no other image.
        package static let runsAlone = Flags(rawValue: 4)
        /// Its result counts only if no file is overwritten or rewritten while it runs.
        package static let isChecked = Flags(rawValue: 16)
        /// That check has failed.
        package static let isSpoiled = Flags(rawValue: 32)
        /// Another build may have written the same new files, so no later step can rely on its write.
        package static let isMixed = Flags(rawValue: 64)
        package static let hasEnded = Flags(rawValue: 128)
    }

    /// That of its write.
    package let id: BlobDigest
    package let job: CacheMountJob
    package let work: Work
    package var flags: Flags
    /// Unix milliseconds.
    package let startedAt: Int64

    package init(id: BlobDigest, job: CacheMountJob, work: Work, flags: Flags, startedAt: Int64) {
        self.id = id
        self.job = job
        self.work = work
        self.flags = flags
        self.startedAt = startedAt
    }
}
