// The hosts from which the server fetches contexts and sources of ADD for its callers.
package import CommandSupport

package enum FetchPolicy: Sendable {
    /// For the server's owner, who reaches all that the server does.
    case any
    /// `HOST` or `HOST:PORT`, as addresses have them; `*` is every host.
    case hosts([String])

    package func check(_ address: String) throws(UsageError) {
        guard case .hosts(let hosts) = self else { return }
        guard let scheme = ["https://", "http://", "git://"].first(where: address.hasPrefix) else {
            throw UsageError(
                "callers over tcp:// can't fetch over SSH: use an https:// address and the secret GIT_AUTH_TOKEN")
        }
        let authority = address.utf8.dropFirst(scheme.count).prefix { !"/?#".utf8.contains($0) }
        let parts = authority.split(separator: UInt8(ascii: "@"), omittingEmptySubsequences: false)
        let host = String(decoding: parts.last ?? authority, as: UTF8.self).lowercased()
        // Parsers of addresses disagree on these, and on a user in git's own protocol.
        let isPlain =
            parts.count <= (scheme == "git://" ? 1 : 2)
            && authority.allSatisfy { $0 > 0x20 && $0 != UInt8(ascii: "\\") }
        guard hosts.contains("*") || isPlain && hosts.contains(where: { $0.lowercased() == host }) else {
            throw UsageError(
                "the server does not fetch from \(host) for callers over tcp://. Send the files in a local context, or "
                    + "have the server started with --allow-fetch \(host)")
        }
    }
}
