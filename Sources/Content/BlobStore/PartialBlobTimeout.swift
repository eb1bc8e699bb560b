// Decides how long to wait for a download that another process or thread is running.

/// The wait times out when no bytes have arrived for `stillTimeMax`. The downloader may itself be waiting for this
/// process, as when a build asks the registry of the node whose store it uses.
package struct PartialBlobTimeout: Sendable {
    /// How long a download may go without a byte. It is as long as a source may take to begin.
    static let stillTimeMax = Duration.seconds(3)

    private var lastWrite: Int64?
    private var since: ContinuousClock.Instant?

    package init() {}

    /// - Parameter lastWrite: any number that changes with every write to the download; nil when it has no file.
    mutating func isOver(lastWrite: Int64?, now: ContinuousClock.Instant = .now) -> Bool {
        guard let since, lastWrite == self.lastWrite else {
            self.lastWrite = lastWrite
            self.since = now
            return false
        }
        return now - since >= Self.stillTimeMax
    }
}
