// The index that lists the entries of a cache in a directory.
import Digests
import Images
import Testing

@testable import RemoteCaching

@Suite struct `The index of a cache directory` {
    private func index(_ tags: [String], _ manifest: String) -> RemoteCacheIndex {
        var made = RemoteCacheIndex()
        for tag in tags {
            made.append(Descriptor(mediaType: .ociManifest, digest: Sample.digest(manifest), size: 1), as: tag)
        }
        return made
    }

    @Test func `replaces the tags that were written, and keeps the others`() {
        let merged = index(["a", "b"], "new").followed(by: index(["b", "c"], "old"))
        #expect(merged.manifests.count == 3)
        #expect(merged["b"]?.digest == Sample.digest("new"))
        #expect(merged["c"]?.digest == Sample.digest("old"))
    }

    @Test func `drops the oldest tag when it is full, and can still be read`() throws {
        let tags = (0..<ManifestIndex.manifestsMax).map { "\($0)" }
        let merged = index(["a"], "new").followed(by: index(tags, "old"))
        let document = try ManifestDocument(merged.document.bytes, contentType: nil)
        let read = try #require(RemoteCacheIndex(document))
        #expect(read.manifests == merged.manifests)
        #expect(read["a"] != nil)
        #expect(read[tags[tags.count - 1]] == nil)
    }

    @Test func `is not that of another program`() {
        let other = ManifestIndex(mediaType: .ociIndex, manifests: index(["a"], "new").manifests)
        #expect(RemoteCacheIndex(ManifestDocument.index(other))?.manifests == nil)
    }
}
