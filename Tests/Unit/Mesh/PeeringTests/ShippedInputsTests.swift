// Files of a context that came from another node: their bytes must be those that the order's digest speaks of.
import BlobStore
import Digests
import Fetching
import Foundation
import MeshProtocol
import RemoteExecution
import Stages
import SystemPackage
import TestSupport
import Testing

@Suite(.tags(.io)) struct `Files of an order` {
    private static let text = Array("hello\n".utf8)
    /// `git hash-object` of the text, and the same in a repository with SHA-256.
    private static let names = [
        "ce013625030ba8dba906f756967f9e9ca394464a",
        "2cf8d83d9ee29543b34a87727421fdecb7e3f3a183d337639025de576db9ebb4",
    ]

    private let temporary: TemporaryStore
    private let gitIDs = VerifiedGitIDs()

    init() throws { temporary = try TemporaryStore() }

    private func snapshot(_ objectID: [UInt8]?) throws -> ContextSnapshot {
        let store = temporary.store
        let writer = try store.blobs.begin()
        try writer.append(Self.text)
        let digest = try writer.finish().digest
        let entry = ContextEntry(path: Array("a".utf8), kind: .file, digest: digest, objectID: objectID)
        let order = ShippedRequest(
            build: "b",
            order: ExecRequest(
                stage: StageIndex(image: 0, number: 0),
                title: StageTitle(image: "app", name: "COPY1", text: "COPY a /", place: ""), digest: nil, work: .config,
                parent: StageContent(root: .scratch), sources: [:], isRemembered: false, origins: nil),
            contexts: [ShippedContext(key: .sources(["a"]), entries: [entry])], layers: [], secrets: [], watcher: "ear",
            partition: "default")
        return try ShippedInputs(order, store: store, gitIDs: gitIDs).snapshot(of: order.order.stage, .sources(["a"]))
    }

    private func write(_ objectID: [UInt8]?) throws -> [UInt8] {
        let folder = temporary.store.work.temporaryPath("context")
        try snapshot(objectID).tree.write(into: folder)
        return [UInt8](try Data(contentsOf: URL(filePath: folder.appending("a").string)))
    }

    private static func bytes(_ hex: String) -> [UInt8] {
        let digits = Array(hex.utf8)
        return stride(from: 0, to: digits.count, by: 2).compactMap {
            UInt8(String(decoding: digits[$0..<$0 + 2], as: UTF8.self), radix: 16)
        }
    }

    @Test(arguments: names) func `bear the names that git gives them`(name: String) throws {
        #expect(try write(Self.bytes(name)) == Self.text)
        var wrong = Self.bytes(name)
        wrong[0] ^= 1
        let error = #expect(throws: BuildingError.self) { try write(wrong) }
        #expect(error?.description.contains("does not match its digest") == true)
    }

    @Test func `are hashed for a git ID once, and again for any other`() throws {
        let (right, wrong) = (Self.bytes(Self.names[0]), [UInt8](repeating: 1, count: 20))
        for _ in 0..<2 {
            #expect(throws: BuildingError.self) { try snapshot(wrong).verify() }
            try snapshot(right).verify()
        }
        let verified = try snapshot(right)
        try temporary.store.blobs.remove(BlobDigest(of: Self.text))
        try verified.verify()
    }

    @Test func `that are not git's have none`() throws { #expect(try write(nil) == Self.text) }
}
