// Answers the RPCs that a node gets as the home of claims.
import Claims
package import MeshProtocol
package import RPC

extension NodeHost {
    package func claim(_ query: ClaimQuery, from peer: PeerIdentity) async -> ClaimAnswers {
        guard let claims = surroundings.claims else {
            return ClaimAnswers(answers: query.wants.map { _ in .full })
        }
        return await claims.claim(query, from: peer.name)
    }

    package func refresh(_ claims: ClaimRefresh, from peer: PeerIdentity) {
        surroundings.claims?.refresh(claims, from: peer.name)
    }

    package func release(_ releases: ClaimReleases, from peer: PeerIdentity) {
        surroundings.claims?.release(releases, from: peer.name)
    }
}
