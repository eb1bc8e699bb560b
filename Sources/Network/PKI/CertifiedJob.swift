// The CI job that a certificate was issued to after an OIDC login.

import Digests

/// In a certificate it is the URI `weft-job:LINK.BRANCH`, both in hexadecimal. Hosts that do not know the scheme skip it.
package struct CertifiedJob: Hashable, Sendable {
    private static let scheme = "weft-job:"
    private static let textBytesMax = 512

    /// The job's page, or NAMESPACE/POD. Each text is empty where the token does not give it, or it is too long.
    package let link: String
    package let branch: String

    package init(link: String, branch: String) {
        func kept(_ text: String) -> String { text.utf8.count <= Self.textBytesMax ? text : "" }
        self.link = kept(link)
        self.branch = kept(branch)
    }

    init?(uri: String) {
        guard uri.hasPrefix(Self.scheme) else { return nil }
        let texts = uri.dropFirst(Self.scheme.count).split(separator: ".", omittingEmptySubsequences: false).map {
            String(decoding: Hexadecimal.bytes(String($0)) ?? [], as: UTF8.self)
        }
        self.init(link: texts.first ?? "", branch: texts.dropFirst().first ?? "")
    }

    var uri: String { Self.scheme + [link, branch].map { Hexadecimal.text(Array($0.utf8)) }.joined(separator: ".") }
}
