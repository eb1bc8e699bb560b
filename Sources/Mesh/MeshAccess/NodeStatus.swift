// A node as `weft mesh status` and the dashboard show it.
import Images
package import MeshProtocol
package import NodeState
import Stages

package struct NodeStatus: Encodable, Sendable {
    package let name: String
    package private(set) var state: String
    package let address: String
    package let registry: String
    package let zone: String
    package private(set) var version: String
    /// It is 0 for a node that does not answer, or states none.
    package private(set) var protocolVersion: UInt32
    package let slots: Int
    package let running: Int
    package let waiting: Int
    package let draining: Bool
    /// It takes no work until its disk has room.
    package let full: Bool
    /// Why it cannot run steps; empty for a healthy node.
    package let fault: String
    /// Empty for a node that keeps no ledger.
    package let ledger: String
    /// The ledger's records will soon fill its quota there.
    package let ledgerShort: Bool
    /// Empty for a node that announces none.
    package let platform: String
    /// Its own first.
    package let nativePlatforms: [String]
    package let emulatedPlatforms: [String]
    /// The limits of a class that it cannot enforce.
    package let unenforced: [String]

    /// - Parameter card: nil for a node that did not answer.
    package init(_ member: MemberRow, _ card: NodeInfo?, isLedgerShort: Bool = false) {
        name = member.name
        address = member.peerAddress
        zone = member.zone
        state = card == nil && member.state == .alive ? "silent" : "\(member.state)"
        registry = card?.registryAddress ?? ""
        version = card?.version ?? ""
        protocolVersion = card == nil ? 0 : MeshVersion.current.protocolNumber
        slots = card?.slots ?? member.slots
        running = card?.running ?? 0
        waiting = card?.waiting ?? 0
        draining = card?.isDraining ?? member.isDraining
        full = card?.isFull ?? false
        fault = card?.fault ?? ""
        ledger = card?.ledger ?? ""
        ledgerShort = isLedgerShort
        platform = card?.platforms?.host.description ?? ""
        nativePlatforms = card?.platforms?.withoutEmulation.all.map(\.description) ?? []
        emulatedPlatforms = card?.platforms?.emulated.map(\.description) ?? []
        unenforced = card?.unenforced ?? []
    }

    /// - Parameter member: nil for a node that is unknown to gossip.
    package init(_ node: IncompatibleHost, _ member: MemberRow?) {
        let row = MemberRow(
            name: node.name, peerAddress: member?.peerAddress ?? "", zone: member?.zone ?? "", state: .dead,
            incarnation: 0,
            slots: 0)
        self.init(row, nil)
        state = "incompatible"
        version = "weft-" + node.version.program
        protocolVersion = node.version.protocolNumber
    }

    package var summary: String {
        guard !["left", "dead"].contains(state) else { return state }
        return draining ? "draining" : !fault.isEmpty ? "unhealthy" : full ? "full" : state
    }
}
