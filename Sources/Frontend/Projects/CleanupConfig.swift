// The keys of `cleanup` that only `weft cleanup` uses.

package struct CleanupConfig: Sendable, Equatable {
    /// `disableKubernetesBasedPolicy`
    package var disablesKubernetesPolicy = false
    /// `disableBuiltWithinLastNHoursPolicy`
    package var disablesRecentPolicy = false
    /// `keepImagesBuiltWithinLastNHours`
    package var keepHours = 2
    package var keepHoursLocation: ConfigLocation?
    package var keepPolicies: [KeepPolicy] = []
}

/// As written: a wrong pattern or duration stops a cleanup, and no build.
package struct KeepPolicy: Sendable, Equatable {
    package struct Limit: Sendable, Equatable {
        package let last: Int?
        /// `in`
        package let period: String?
        package let isOr: Bool
        package let location: ConfigLocation
    }

    package let isTag: Bool
    /// A name, or a regular expression between slashes.
    package let pattern: String
    /// `references.limit`
    package let references: Limit?
    /// `imagesPerReference`
    package let images: Limit?
    package let location: ConfigLocation
}
