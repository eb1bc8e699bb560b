// Whom the words of a config mean among those who call.
package import RPC
package import Settings

extension Principal {
    package func names(_ peer: PeerIdentity) -> Bool {
        switch self {
        case .client(let name): peer.role == .client && peer.name == name
        case .node(let name):
            peer.role == .node && peer.name == name || peer.name == PeerIdentity.guest(of: name)
        case .ofClass(let name): peer.classes.contains(name)
        case .user, .anyone: false
        }
    }
}
