// Where `weft docker serve` listens, checked.
package import CommandSupport
import GoCompat
import SystemPackage

package enum ServerOptions: Sendable, Equatable {
    package struct Network: Sendable, Equatable {
        let host: String
        let port: Int
        let certificate: String
        let key: String
        let fetchHosts: [String]
    }

    /// Absolute.
    case socket(String)
    case network(Network)

    package init(listen: String, certificate: String?, key: String?, fetchHosts: [String], in directory: String)
        throws(UsageError)
    {
        if listen.hasPrefix("unix://"), listen != "unix://" {
            guard certificate == nil, key == nil, fetchHosts.isEmpty else {
                throw UsageError("--tls-cert, --tls-key and --allow-fetch are for tcp://: remove them")
            }
            let path = FilePath(String(listen.dropFirst("unix://".count)))
            self = .socket(FilePath(directory).pushing(path).string)
            return
        }
        let address = listen.dropFirst("tcp://".count)
        guard listen.hasPrefix("tcp://"), let colon = address.lastIndex(of: ":"), colon != address.startIndex,
            let port = UInt16(address[colon...].dropFirst())
        else { throw UsageError("--listen=\(listen): write unix://PATH or tcp://ADDRESS:PORT") }
        guard let certificate, let key else {
            throw UsageError(
                "--listen=\(listen) needs mutual TLS: name the server's files with --tls-cert and --tls-key")
        }
        let host = address[..<colon].filter { $0 != "[" && $0 != "]" }
        self = .network(
            Network(host: String(host), port: Int(port), certificate: certificate, key: key, fetchHosts: fetchHosts))
    }

    /// - Parameter port: the one that was bound.
    func createCommand(port: Int) -> String {
        let start = "docker buildx create --name weft --use --driver remote "
        switch self {
        case .socket(let path):
            let isPlain = path.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "/._-".contains($0)) }
            return start + (isPlain ? "unix://" + path : "'unix://" + path.replacing("'", with: #"'\''"#) + "'")
        case .network(let network):
            let host = ["0.0.0.0", "::"].contains(network.host) ? "HOST" : network.host
            return start + "--driver-opt cacert=CA_FILE,cert=CERTIFICATE_FILE,key=KEY_FILE "
                + "tcp://\(host.contains(":") ? "[\(host)]" : host):\(port)"
        }
    }
}
