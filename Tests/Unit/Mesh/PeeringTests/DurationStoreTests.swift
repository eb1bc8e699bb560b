// The durations that a node keeps: by class and project, and within its limits.
import BlobStore
import MeshProtocol
import RPC
import Scheduling
import TestSupport
import Testing

@testable import RemoteExecution

@Suite(.tags(.io)) struct `Durations on a node` {
    private let temporary: TemporaryStore
    private let store: DurationStore
    private let client = PeerIdentity(name: "c", role: .client, classes: ["ci", "release"])

    init() throws {
        temporary = try TemporaryStore()
        store = DurationStore(in: temporary.store)
    }

    private func add(_ measured: [String: Int64], to project: String = "p", as peer: PeerIdentity? = nil) throws {
        let query = DurationQuery(partition: "ci", project: project, measured: DurationBook(measured).encode())
        _ = try store.answer(query, from: peer ?? client)
    }

    private func book(_ project: String = "p", _ partition: String = "ci", as peer: PeerIdentity? = nil) throws
        -> DurationBook?
    {
        let bytes = try store.answer(DurationQuery(partition: partition, project: project), from: peer ?? client).book
        return bytes.isEmpty ? nil : try DurationBook(decoding: bytes)
    }

    @Test func `combine the measurements of one class and project`() throws {
        let stranger = PeerIdentity(name: "s", role: .client, classes: ["other"])
        try add(["a": 100, "b": 7])
        try add(["a": 200])
        try add(["a": 9_000], as: stranger)
        #expect(try ["a", "b"].map { try book()?.expected($0) } == [125, 7])
        #expect(try [book("q"), book("p", "release"), book(as: stranger)] == [nil, nil, nil])
    }

    @Test func `lose their oldest entries to a size limit`() throws {
        let book = DurationBook(["a": 1, "b": 2, "c": 3])
        let cut = try [0, 1, 4, 5].map { try DurationBook(decoding: book.encode(bytesMax: book.encode().count - $0)) }
        #expect(cut.map(\.count) == [3, 2, 2, 1] && cut[3].expected("c") == 3)
    }
}
