// The fingerprints that a node keeps: by class and variant, and within its limits.
import BlobStore
import Digests
import MeshProtocol
import RPC
import TestSupport
import Testing

@testable import RemoteExecution

@Suite(.tags(.io)) struct `Fingerprints on a node` {
    private let temporary: TemporaryStore
    private let store: FingerprintStore

    init() throws {
        temporary = try TemporaryStore()
        store = FingerprintStore(in: temporary.store)
    }

    /// The variants in the answer.
    @discardableResult
    private func ask(adding variant: UInt64? = nil, bytes: Int = 1, in partition: String = "ci", as own: String = "ci")
        throws -> [UInt64]
    {
        let added = variant.map { StoredFingerprint(variant: $0, bytes: Array(repeating: 7, count: bytes)) }
        let query = FingerprintQuery(partition: partition, image: BlobDigest(of: []), added: added)
        return try store.answer(query, from: PeerIdentity(name: "c", role: .client, classes: [own])).fingerprints.map(
            \.variant)
    }

    @Test func `are the newest of each variant, within one class`() throws {
        for variant: UInt64 in [1, 2, 1] { try ask(adding: variant) }
        try ask(adding: 3, as: "pr")
        #expect(try ask() == [1, 2])
        #expect(try ask(as: "pr") + ask(in: "pr", as: "pr") == [])
    }

    @Test func `are limited in number and bytes`() throws {
        for variant: UInt64 in 1...20 { try ask(adding: variant) }
        #expect(try ask() == Array((5...20).reversed()))
        for variant: UInt64 in 21...25 { try ask(adding: variant, bytes: StoredFingerprint.bytesMax) }
        #expect(try ask() == [25, 24, 23])
    }
}
