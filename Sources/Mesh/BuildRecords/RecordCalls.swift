// The records RPC, with a timeout that includes connecting.
package import MeshProtocol
package import NodeState
import RPC
import Tasks

package typealias RecordCall = @Sendable (NodePlace, RecordQuery) async throws -> RecordAnswer

extension NodeLinks {
    package var recordCall: RecordCall {
        { place, query in
            let timeout = TransientNodeError("\(place.name) did not answer in time")
            return try await Deadline.within(.seconds(5), sleep: system.clock.sleep, otherwise: timeout) {
                try await node(at: place.address).desk.records(query)
            }
        }
    }
}
