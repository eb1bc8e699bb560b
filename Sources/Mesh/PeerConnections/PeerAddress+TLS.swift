// Whom a node's certificate must be for when it is reached at an address.
package import NodeState
package import TLS

extension PeerAddress {
    package var tlsName: TLSPeerName { isNumeric ? .address(host) : .dns(host) }

    private var isNumeric: Bool {
        host.contains(":") || host.utf8.allSatisfy { (48...57).contains($0) || $0 == UInt8(ascii: ".") }
    }
}
