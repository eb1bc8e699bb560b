// The paths of the peers listener, and the small parts of HTTP that both ends need.
package import Digests
package import HTTPMessages
package import HTTPTypes

package enum PeerPath {
    package static let calls = "/weft/calls"
    package static let files = "/weft/files"
    package static let wantedFiles = "/weft/files/wanted"
    package static let blobs = "/weft/blobs/"
    /// What is here of a blob, and who else fetches it.
    package static let parts = "/weft/parts/"
    /// The digests of the parts of a blob that is here whole.
    package static let partDigests = "/weft/part-digests/"
    /// Has the node upload a blob to a registry.
    package static let uploads = "/weft/uploads"
    /// Locks a layer of a repo for as long as the request lasts.
    package static let uploadLocks = "/weft/upload-locks"
    /// Sends a copy of a cache mount to the node that asks.
    package static let caches = "/weft/caches"
    /// Has the node fetch a copy of a cache mount from the node that asks.
    package static let cacheOffers = "/weft/caches/offers"
    /// Exchanges the times at which steps were refreshed and cache mounts emptied.
    package static let refreshes = "/weft/refreshes"
    /// Whom the mesh denies.
    package static let denied = "/weft/denied"
    /// Exchanges the mesh's policy.
    package static let policy = "/weft/policy"
    /// The policy that is in force on the node, and whether it could take another.
    package static let policyStatus = "/weft/policy/status"
    /// GET: the node's own peer address, and `weftMembers`. POST: a tunnel to the member at `weftRelayTarget`.
    package static let relay = "/weft/relay"
    /// Lists the hosts of another protocol that the node has met lately.
    package static let incompatible = "/weft/incompatible"
    /// Of the distribution-spec.
    package static let registry = "/v2/"

    package static func blob(_ digest: BlobDigest) -> String { blobs + digest.description }
    package static func parts(_ digest: BlobDigest) -> String { parts + digest.description }
    package static func partDigests(_ digest: BlobDigest) -> String { partDigests + digest.description }
}

extension HTTPRequest {
    package static func peer(_ method: HTTPRequest.Method, _ path: String) -> HTTPRequest {
        HTTPRequest(method: method, scheme: "https", authority: "weft", path: path)
    }
}

extension HTTPField.Name {
    /// Bytes of a body that comes in pieces; content-length is the transport's.
    package static let weftSize = HTTPField.Name("weft-size") ?? .contentLength
    package static let weftRelayTarget = HTTPField.Name("weft-relay-target") ?? .location
    /// Peer addresses of other members, separated by spaces.
    static let weftMembers = HTTPField.Name("weft-members") ?? .contentLocation
}

extension ServedResponse {
    package static func text(_ status: HTTPResponse.Status, _ text: String) -> ServedResponse {
        ServedResponse(HTTPResponse(status: status), body: .bytes(Array((text + "\n").utf8)))
    }
}
