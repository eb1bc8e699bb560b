// Pauses between listings until a registry shows a tag that was written.

/// The pauses grow exponentially, and their sum is bounded.
struct ListingBackoff {
    private let clock: any Clock<Duration>
    private var waited = Duration.zero
    private var delay = Duration.milliseconds(100)

    private static let delayMax = Duration.seconds(4)

    init(_ clock: any Clock<Duration>) { self.clock = clock }

    /// Throws after `TagWriter.tagLagMax`.
    mutating func wait(for subject: String) async throws {
        guard waited < TagWriter.tagLagMax else {
            throw PublishingError(
                "the registry does not show \(subject) after \(TagWriter.tagLagMax.components.seconds) s, so builds "
                    + "and a cleanup can't see each other. Check the registry, and try again")
        }
        try await clock.sleep(for: delay)
        waited = waited + delay
        delay = min(delay * 2, Self.delayMax)
    }
}
