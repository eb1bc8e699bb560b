// Builds that bring the same files to a node at the same time.
import BlobStore
import Digests
import TestSupport
import Testing

@testable import BlobExchange

@Suite(.tags(.io)) struct `Files that a node expects` {
    private static let contents: [[UInt8]] = (0..<6).map { [$0] }
    private static let digests = contents.map { BlobDigest(of: $0) }
    private static let never = Duration.seconds(3_600)

    private let temporary: TemporaryStore

    init() throws { temporary = try TemporaryStore() }

    private var view: ExpectedFiles.View { .init(of: temporary.store.blobs) }

    private func expected(stallTimeout: Duration = never, timeout: Duration = never) async -> ExpectedFiles {
        let expected = ExpectedFiles(stallTimeout: stallTimeout, timeout: timeout)
        #expect(await expected.claim(Array(Self.digests[..<4]), for: "first", in: view) == Array(Self.digests[..<4]))
        return expected
    }

    @Test func `are awaited by a second build, which sends only the others`() async throws {
        let expected = await expected()
        let view = view
        async let rest = expected.claim(Array(Self.digests[1..<5]), for: "second", in: view)
        for content in Self.contents[..<4].reversed() {
            try await Task.sleep(for: .milliseconds(20))
            try temporary.store.blobs.write { try $0.append(content) }
        }
        #expect(await rest == [Self.digests[4]])
    }

    @Test func `are not awaited by their own build, nor by one with mostly other files`() async {
        let expected = await expected()
        #expect(await expected.claim(Array(Self.digests[3...]), for: "second", in: view) == Array(Self.digests[3...]))
        #expect(await expected.claim(Array(Self.digests[..<3]), for: "first", in: view) == Array(Self.digests[..<3]))
    }

    @Test(arguments: [true, false]) func `are sent by the second build after a timeout`(isStall: Bool) async {
        let short = Duration.milliseconds(50)
        let expected = isStall ? await expected(stallTimeout: short) : await expected(timeout: short)
        #expect(await expected.claim(Self.digests, for: "second", in: view) == Self.digests)
    }
}
