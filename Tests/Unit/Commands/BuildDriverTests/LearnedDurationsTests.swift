// Learned durations in the store: kept from build to build, by project, and never a reason to fail.
import BlobStore
import Digests
import Foundation
import Scheduling
import SystemPackage
import TestSupport
import Testing

@testable import BuildDriver

@Suite final class `Learned durations of a store` {
    private let root = TemporaryPath.unique()
    private let store: Store

    init() throws { store = try Store(root: FilePath(root), layers: .packed) }

    deinit { try? FileManager.default.removeItem(atPath: root) }

    private func durations(_ project: String) -> LearnedDurations {
        LearnedDurations(in: store, project: project) { _ in }
    }

    @Test func `are read by the next build of the project, and by no other`() throws {
        durations("shop").add([:])
        #expect(durations("shop").read() == [])
        durations("shop").add(["run a/RUN1": 1_000])
        durations("shop").add(["run a/RUN1": 2_000, "image a": 5])
        let book = try DurationBook(decoding: durations("shop").read())
        #expect(book.expected("run a/RUN1") == 1_250)
        #expect(book.expected("image a") == 5)
        #expect(durations("other/../shop").read() == [])
    }

    @Test func `that are broken are learned anew`() throws {
        try store.records(.durations).update(BlobDigest(of: Array("shop".utf8))) { _ in "weft-durations 1\n12 cut o" }
        durations("shop").add(["run b/RUN1": 7])
        #expect(try DurationBook(decoding: durations("shop").read()) == DurationBook(["run b/RUN1": 7]))
    }
}
