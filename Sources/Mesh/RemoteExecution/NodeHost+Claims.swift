// A node's part in sharing work: it asks before its stages run, takes what others made, and is a home.
import Claims
import Gossip
import Logging
package import MeshProtocol
import NodeState
package import RPC
import Reports
import Solver
import Stages

extension NodeHost {
    func noteWaiting(_ order: ExecRequest, for node: String?, _ voice: StageLogBroadcaster) {
        logger.info("stage waiting for another build", metadata: ["stage": "\(order.title)", "peer": "\(node ?? "")"])
        guard let node else { return }
        voice.add(.detail("\(order.title) is being built on \(node) for another build"))
    }

    // MARK: A home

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
