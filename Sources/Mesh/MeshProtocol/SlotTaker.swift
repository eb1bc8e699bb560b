// The client's actor to which one node offers an idle slot.
package import Distributed
package import RPC

package distributed actor SlotTaker {
    package typealias ActorSystem = MeshSystem
    /// Gives the build that accepts the slot, or nil.
    package typealias Decision = @Sendable () async -> String?

    private let node: String
    private let decide: Decision

    private init(node: String, decide: @escaping Decision, actorSystem: MeshSystem) {
        self.node = node
        self.decide = decide
        self.actorSystem = actorSystem
    }

    package static func open(_ name: String, for node: String, on system: MeshSystem, _ decide: @escaping Decision)
        -> SlotTaker
    {
        MeshSystem.$actorName.withValue(name) { SlotTaker(node: node, decide: decide, actorSystem: system) }
    }

    package distributed func offered() async throws -> SlotReply {
        guard IncomingCall.current?.peer.name == node else {
            throw CallError.refused(peer: id.node, reason: "the caller was not asked for a slot")
        }
        return SlotReply(build: await decide() ?? "")
    }

    /// The slot is idle until the client answers, so the timeout is short.
    static let targets = [
        CallTarget(
            "slot.offered/1", of: SlotTaker.self, symbol: "$s12MeshProtocol9SlotTakerC7offeredAA0C5ReplyVyYaKFTE",
            callers: [.node], timeout: .seconds(1))
    ]
}
