// How provenance names images and addresses: package URLs, and URLs without what may be a credential.
import Digests
import GoCompat
import HTTPClient
import Images

enum ProvenanceNames {
    /// Those of a git address (BuildKit, frontend/dockerfile/dfgitutil). Any other may sign the address.
    private static let keptQueryKeys: Set = [
        "ref", "branch", "tag", "subdir", "checksum", "commit", "keep-git-dir", "submodules",
    ]

    /// With Docker Hub's short names, as in BuildKit (util/purl).
    static func packageURL(_ image: ImageReference, _ platform: Platform, type: String = "docker") -> String {
        var name = image.repository.description.split(separator: "/")
        if image.repository.registry == RepositoryName.dockerHub {
            name.removeFirst(name.count == 3 && name[1] == "library" ? 2 : 1)
        }
        let version = (image.tag ?? (image.digest == nil ? "latest" : nil)).map { "@" + $0 } ?? ""
        let digest = image.digest.map { "digest=\($0)&" } ?? ""
        let path = name.joined(separator: "/").replacing("[", with: "%5B").replacing("]", with: "%5D")
        return "pkg:\(type)/\(path.replacing(":", with: "%3A"))\(version)?\(digest)platform="
            + platform.description.replacing("/", with: "%2F")
    }

    static func redacted(_ address: String) -> String {
        // In these a digest follows the @.
        guard !["docker-image://", "oci-layout://"].contains(where: address.hasPrefix) else { return address }
        let (resource, fragment) = goCut(SourceAddress.redacted(address), at: "#")
        let (place, query) = goCut(resource, at: "?")
        let kept = (query ?? "").split(separator: "&").filter { keptQueryKeys.contains(goCut($0, at: "=").before) }
        return place + (kept.isEmpty ? "" : "?" + kept.joined(separator: "&")) + (fragment.map { "#" + $0 } ?? "")
    }
}
