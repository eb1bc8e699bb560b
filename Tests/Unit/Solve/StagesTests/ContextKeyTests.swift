// The spelling of context keys, which released nodes and clients rely on.
import Digests
import Stages
import Testing

@Suite struct `A context key` {
    private static let id = BlobDigest(of: [])

    @Test func `is spelled as in every release`() {
        let hex = "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855"
        #expect(ContextKey.git(Self.id).encoded == ["", "git", hex])
        #expect(ContextKey.download(url: "https://example.com/a").encoded == ["", "https://example.com/a"])
        #expect(ContextKey.sources(["git", "."]).encoded == ["git", "."])
    }

    @Test(arguments: [
        ContextKey.git(id), .download(url: "git"), .sources(["a", "git", id.hex]), .sources(["", "git", "no digest"]),
        .sources([]), .directory("", patterns: ["a"]), .directory("git", patterns: []), .download(url: "directory"),
    ])
    func `is decoded to its own case`(key: ContextKey) {
        #expect(Self.kind(of: ContextKey(encoded: key.encoded)) == Self.kind(of: key))
        #expect(ContextKey(encoded: key.encoded) == key)
    }

    @Test func `tells Unicode forms apart`() {
        let keys: [ContextKey] = [.sources(["\u{E9}"]), .sources(["e\u{301}"])]
        #expect(Set(keys).count == 2)
        #expect(keys[1] < keys[0])
    }

    private static func kind(of key: ContextKey) -> String {
        switch key {
        case .sources: "sources"
        case .directory: "directory"
        case .git: "git"
        case .download: "download"
        }
    }
}
