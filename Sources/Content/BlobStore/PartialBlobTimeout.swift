// How long a download that another process or thread has is waited for: as long as bytes come.

/// Who has it may itself wait for the one who waits here: a build asks the registry of the node whose store it uses.
package struct PartialBlobTimeout: Sendable {
    /// How long no byte may come: as long as a source may take to begin.
    static let stillTimeMax = Duration.seconds(3)

    private var lastWrite: Int64?
    private var since: ContinuousClock.Instant?

    package init() {}

    /// - Parameter lastWrite: any number that changes with every write to the download; nil when it has no file.
    mutating func isOver(lastWrite: Int64?, now: ContinuousClock.Instant = .now) -> Bool {
        guard let since, lastWrite == self.lastWrite else {
            (self.lastWrite, self.since) = (lastWrite, now)
            return false
        }
        return now - since >= Self.stillTimeMax
    }
}
