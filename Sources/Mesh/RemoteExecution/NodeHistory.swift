// Answers clients' questions about earlier builds from a node's store.

import BlobStore
import Linux
import MeshProtocol
import RPC

struct NodeHistory: HistoryServices {
    private let durationStore: DurationStore
    private let fingerprintStore: FingerprintStore
    private let threads: BlockingThreads

    init(store: Store, threads: BlockingThreads) {
        durationStore = DurationStore(in: store)
        fingerprintStore = FingerprintStore(in: store)
        self.threads = threads
    }

    @concurrent func durations(_ query: DurationQuery, from peer: PeerIdentity) async throws -> DurationAnswer {
        try await threads.run { try durationStore.answer(query, from: peer) }
    }

    @concurrent func fingerprints(_ query: FingerprintQuery, from peer: PeerIdentity) async throws -> FingerprintAnswer
    {
        try await threads.run { try fingerprintStore.answer(query, from: peer) }
    }
}
