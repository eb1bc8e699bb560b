// The records RPC, with a timeout that includes connecting.
package import MeshProtocol
package import NodeState
import RPC

package typealias RecordCall = @Sendable (NodePlace, RecordQuery) async throws -> RecordAnswer

extension NodeLinks {
    package var recordCall: RecordCall {
        { place, query in
            try await withThrowingTaskGroup(of: RecordAnswer?.self) { group in
                defer { group.cancelAll() }
                group.addTask { try await node(at: place.address).desk.records(query) }
                group.addTask {
                    try await system.clock.sleep(.seconds(5))
                    return nil
                }
                guard let answer = try await group.next() ?? nil else {
                    throw NodeTrouble("\(place.name) did not answer in time")
                }
                return answer
            }
        }
    }
}
