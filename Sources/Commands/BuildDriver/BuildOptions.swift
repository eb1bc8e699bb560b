// How a build runs: the values of the flags of the same names.
import CommandSupport
package import DockerFlags
import FoundationEssentials
import Sandbox
import Settings
package import Solver
import Stages

package struct BuildOptions: Sendable {
    package var parallel: Bool
    /// Nil unless the user has set it.
    package var parallelTasksLimit: Int?
    package var keepGoing: Bool
    /// No step runs, and a missing stage is an error.
    package var checkBuiltImages: Bool
    /// `build --require-built-images`: no step runs, but all that can be copied or tagged is.
    package var isPromotion = false
    package var finalImagesOnly: Bool
    package var publishTimeout: String
    let noCache: NoCache
    /// As in `BuildRequest`.
    package var mountReset: BuildRequest.MountReset?
    /// As in `BuildRequest`.
    package var bakeID: String?
    package var introspection = IntrospectionOptions()
    package var caches = RemoteCacheOptions()
    /// Whose directories those of `caches` are; nil for this host's.
    package var cacheOwner: (any BuildCaller)?

    package init(
        parallel: Bool, parallelTasksLimit: Int?, keepGoing: Bool, checkBuiltImages: Bool, finalImagesOnly: Bool,
        publishTimeout: String, noCache: Bool = false, noCacheFilter: [String] = []
    ) {
        self.parallel = parallel
        self.parallelTasksLimit = parallelTasksLimit
        self.keepGoing = keepGoing
        self.checkBuiltImages = checkBuiltImages
        self.finalImagesOnly = finalImagesOnly
        self.publishTimeout = publishTimeout
        self.noCache = NoCache(all: noCache, filters: noCacheFilter)
    }

    /// A check reads no secondary repo, and writes only the tags that protect its images from cleanup.
    var onlyChecks: Bool { checkBuiltImages && !isPromotion }

    /// For a dry run, in which only the choice of images matters.
    package static let preview = BuildOptions(
        parallel: true, parallelTasksLimit: 0, keepGoing: false, checkBuiltImages: false, finalImagesOnly: false,
        publishTimeout: "1m")

    /// Stages at once on each node of a mesh; nil for as many as it has slots.
    var nodeLimit: Int? { parallel ? parallelTasksLimit.flatMap { $0 > 0 ? $0 : nil } : 1 }

    /// The same on this host, where werf's default applies.
    var hostLimit: Int? { parallel && parallelTasksLimit == nil ? Self.usualLimit : nodeLimit }

    private static let usualLimit = 5

    /// The slots of this host. Without a limit there are two for each core, and never fewer than by default.
    var slots: Int {
        if let hostLimit { return hostLimit }
        let cores = min(ProcessInfo.processInfo.activeProcessorCount, CgroupLimits.own.cores ?? .max)
        return max(Self.usualLimit, cores * 2)
    }

    func publishPatience() throws -> Duration {
        guard let span = TimeSpan(publishTimeout) else {
            throw UsageError("--publish-timeout=\(publishTimeout): expected a duration such as 30s, 5m or 1h")
        }
        return span.duration
    }
}
