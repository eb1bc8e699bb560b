// Where a mesh serves locks, as its voters say: while one of them is silent, that there are none is not known.
import MeshProtocol
import Testing

@testable import BuildDriver

@Suite struct `Voters that may serve locks` {
    /// - Parameter locks: where each voter that answers serves them, by its address.
    private func servers(_ addresses: [String], locks: [String: String]) async throws -> [String] {
        let voters = addresses.enumerated().map { LedgerVoter(name: "v\($0)", address: $1) }
        return try await MeshBuild.lockServers(voters) { place in locks["\(place)"].map(NodeInfo.init(locksAddress:)) }
    }

    @Test func `are named as far as they answer`() async throws {
        let found = try await servers(["a:1", "b:1", "c:1"], locks: ["a:1": "a:5", "c:1": ""])
        #expect(found == ["http://a:5"])
    }

    @Test func `are asked again while one is silent, or not met yet`() async throws {
        #expect(try await servers(["a:1", "b:1"], locks: ["a:1": ""]) == [])
        #expect(try await servers(["a:1", ""], locks: ["a:1": ""]) == [])
        #expect(try await servers(["", ""], locks: [:]) == [])
    }

    @Test func `are no place for locks when all of them say so`() async {
        await #expect(throws: (any Error).self) { try await servers(["a:1", "b:1"], locks: ["a:1": "", "b:1": ""]) }
    }
}

extension NodeInfo {
    fileprivate init(locksAddress: String) {
        self.init(
            name: "a", version: "", zone: "", peerAddress: "", registryAddress: "", slots: 1, transfers: 1,
            memoryBytes: nil, isDraining: false, running: 0, waiting: 0, locksAddress: locksAddress)
    }
}
