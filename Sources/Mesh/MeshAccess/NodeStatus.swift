// A node as `weft mesh status` and the dashboard show it.
import Images
package import MeshProtocol
import Stages

package struct NodeStatus: Encodable, Sendable {
    package let name: String
    package let state: String
    package let address: String
    package let registry: String
    package let zone: String
    package let version: String
    /// The newest that the node and this client share; 0 without an answer. It tells apart the releases named 0.1.0.
    package let protocolVersion: UInt32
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
    package init(_ member: MemberRow, _ card: NodeInfo?, isLedgerShort: Bool = false, protocolVersion: UInt32?) {
        name = member.name
        address = member.peerAddress
        zone = member.zone
        state = card == nil && member.state == .alive ? "silent" : "\(member.state)"
        registry = card?.registryAddress ?? ""
        version = card?.version ?? ""
        self.protocolVersion = card == nil ? 0 : protocolVersion ?? 0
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

    package var summary: String {
        guard !["left", "dead"].contains(state) else { return state }
        return draining ? "draining" : !fault.isEmpty ? "unhealthy" : full ? "full" : state
    }
}
