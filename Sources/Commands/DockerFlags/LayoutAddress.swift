// An image in an OCI layout, as `oci-layout://PATH[:TAG][@DIGEST]` names it.
import CommandSupport
package import Digests

package struct LayoutAddress: Sendable, Equatable {
    package static let scheme = "oci-layout://"

    /// A directory of this host, or a remote caller's id for one of its own.
    package var place: String
    package private(set) var tag = "latest"
    /// It overrides the tag.
    package private(set) var digest: BlobDigest?

    /// - Parameter role: what the text is, for errors.
    package init(_ text: String, role: String) throws {
        var rest = text.dropFirst(Self.scheme.count)
        if let at = rest.lastIndex(of: "@"), rest[at...].hasPrefix("@sha256:"), !rest[at...].contains("/") {
            guard let parsed = BlobDigest(hex: rest[at...].dropFirst("@sha256:".count)) else {
                throw UsageError("\(role) \(rest[at...]) is not a digest: write @sha256: and 64 hexadecimal digits")
            }
            digest = parsed
            rest = rest[..<at]
        }
        if let colon = rest.lastIndex(of: ":"), !rest[colon...].contains("/"), rest[colon...] != ":" {
            tag = String(rest[colon...].dropFirst())
            rest = rest[..<colon]
        }
        guard !rest.isEmpty else { throw UsageError("\(role) the layout has no path: write \(Self.scheme)PATH[:TAG]") }
        place = String(rest)
    }
}
