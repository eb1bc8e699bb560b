// Lists the HTTP routes of a node's peers listener, and who may use each.
import Digests
import HTTPMessages
import HTTPTypes
import PeerConnections

enum PeerRoute: CaseIterable {
    case calls, denied, incompatible, policy, relay, uploadLock, putFiles, putBlob
    case getBlob, parts, partDigests, upload
    case getFiles, caches, refreshes, registry

    enum Access {
        /// The route gives no content of the store, or checks each call by itself.
        case members
        /// The route gives one layer or blob, to those who may read it.
        case readers
        /// The route gives any content by its digest.
        case readersOfAll
        case nodes
    }

    init?(_ method: HTTPRequest.Method, _ path: String) {
        switch (method, path) {
        case (.post, PeerPath.calls): self = .calls
        case (.post, PeerPath.denied): self = .denied
        case (.get, PeerPath.incompatible): self = .incompatible
        case (.post, PeerPath.policy), (.post, PeerPath.policyStatus): self = .policy
        case (.get, PeerPath.relay), (.post, PeerPath.relay): self = .relay
        case (.post, PeerPath.uploadLocks): self = .uploadLock
        case (.post, PeerPath.uploads): self = .upload
        case (.post, PeerPath.caches), (.post, PeerPath.cacheOffers): self = .caches
        case (.post, PeerPath.refreshes): self = .refreshes
        case (.post, PeerPath.files): self = .putFiles
        case (.post, PeerPath.wantedFiles): self = .getFiles
        case (.get, _) where path.hasPrefix(PeerPath.blobs): self = .getBlob
        case (.put, _) where path.hasPrefix(PeerPath.blobs): self = .putBlob
        case (.get, _) where path.hasPrefix(PeerPath.parts): self = .parts
        case (.get, _) where path.hasPrefix(PeerPath.partDigests): self = .partDigests
        case _ where path.hasPrefix(PeerPath.registry): self = .registry
        default: return nil
        }
    }

    var access: Access {
        switch self {
        case .calls, .denied, .incompatible, .policy, .relay, .uploadLock, .putFiles, .putBlob: .members
        case .getBlob, .parts, .partDigests, .upload: .readers
        case .getFiles: .readersOfAll
        case .caches, .refreshes, .registry: .nodes
        }
    }

    /// The answer to a peer whose role does not allow the route.
    var refusal: String {
        switch self {
        case .caches: "only nodes may exchange cache mounts"
        case .refreshes: "only nodes may exchange refreshes"
        case .registry: "only nodes may pull here; use the registry"
        default: "only nodes may fetch the files of contexts"
        }
    }

    /// The layer or blob whose content the request would reveal. A request without one is refused by its handler.
    func digest(in request: ServedRequest) -> BlobDigest? {
        guard self != .upload else { return UploadRequest(request.head)?.diffID }
        return request.path.split(separator: "/").last.flatMap { BlobDigest($0) }
    }
}
