// HEALTHCHECK: a test with its times, or none at all.

package struct Healthcheck: Sendable, Equatable {
    /// `["NONE"]`, `["CMD", ...]` or `["CMD-SHELL", text]`, as in an image's config.
    package let test: [String]
    /// Nanoseconds; 0 means inherited.
    package internal(set) var interval: Int64 = 0
    package internal(set) var timeout: Int64 = 0
    package internal(set) var startPeriod: Int64 = 0
    package internal(set) var startInterval: Int64 = 0
    package internal(set) var retries = 0
}
