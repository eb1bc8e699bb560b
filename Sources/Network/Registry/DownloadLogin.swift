// The secrets with which BuildKit logs in to the server of a download.
import HTTPClient

package enum DownloadLogin {
    private static let tokenPrefix = "HTTP_AUTH_TOKEN_"
    private static let headerPrefix = "HTTP_AUTH_HEADER_"

    /// The ids of the secrets for the URL's host, which has no port. The first that is given counts.
    package static func secretIDs(of url: String) -> [String] {
        guard let host = SourceAddress(url)?.address.host.filter({ $0 != "[" && $0 != "]" }) else { return [] }
        // BuildKit takes the host as the URL spells it.
        let written = url.split { "/@:?#".contains($0) }.first { $0.lowercased() == host }.map(String.init) ?? host
        let hosts = written == host ? [host] : [written, host]
        return [tokenPrefix, headerPrefix].flatMap { prefix in hosts.map { prefix + $0 } }
    }

    /// The value of `Authorization` for a secret of `secretIDs`. A line break at its end, as a file has it, is dropped.
    package static func authorization(_ id: String, _ secret: [UInt8]) -> String {
        (id.hasPrefix(tokenPrefix) ? "Bearer " : "")
            + String(decoding: secret, as: UTF8.self)[...].trimming(\.isNewline)
    }
}
