// A stage of a local repo that loses a layer while a build uses it.
import Digests
import Fetching
import Images
import Registry
import Stages
import TestSupport
import Testing

private struct EmptyRepo: PublishedLayers {
    let isLocal = true

    func image(of stage: StageID) throws -> BaseImage { throw MissingStage(stage, in: "the store") }
    func stage(_ reference: ImageReference) -> StageID? { nil }
}

@Suite(.tags(.io)) struct `A local stage that is missing` {
    @Test func `is noted as broken, so that its build starts over`() async throws {
        let temporary = try TemporaryStore()
        defer { withExtendedLifetime(temporary) {} }
        let registry = RegistryClient(RegistryConfiguration(now: { 0 }, jitter: { 0 }, logger: quiet))
        let fetcher = LayerFetcher(store: temporary.store, registry: registry, published: EmptyRepo())
        let stage = StageID(digest: StageDigest(of: ["a"]), timestamp: 1)
        await #expect(throws: MissingStage.self) {
            try await fetcher.layers(of: StageContent(root: .published(stage))) { _ in }
        }
        #expect(Array(fetcher.broken.take().keys) == [stage])
    }
}
