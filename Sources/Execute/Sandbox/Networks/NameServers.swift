// The host's name servers, and how a step in a network of its own reaches each of them.
import Glibc
import Linux

// Safety: inet_pton writes at most 16 bytes into a buffer of that size.

/// The NAT forwards queries to the first server of each address family, even on the host's loopback. A step asks the
/// other servers directly. As in Docker, those that only the host can address are left out.
struct NameServers: Equatable, Sendable {
    /// The NAT's own addresses for queries.
    static let relay4 = "198.19.255.3"
    static let relay6 = "fd00::3"
    /// Bytes of resolv.conf that are read.
    static let fileBytesMax = 64 << 10

    /// What a step asks, in the host's order.
    private(set) var addresses: [String] = []
    /// The lines `search`, `domain` and `options`.
    private var settings: [[UInt8]] = []

    init(resolvConf: [UInt8] = []) {
        for line in resolvConf.split(separator: UInt8(ascii: "\n")) {
            let words = line.split { [9, 13, 32].contains($0) }.map { String(decoding: $0, as: UTF8.self) }
            // A keyword must begin its line (resolv.conf(5)).
            guard words.count > 1, line.starts(with: words[0].utf8) else { continue }
            if ["search", "domain", "options"].contains(words[0]) { settings.append(Array(line)) }
            if words[0] == "nameserver", let address = route(to: words[1]), !addresses.contains(address) {
                addresses.append(address)
            }
        }
        // Without a server, resolvers and the NAT ask the host's loopback.
        if addresses.isEmpty { addresses = [Self.relay4] }
    }

    static func hostFile() throws -> [UInt8] {
        try RootDirectory(path: "/").read("/etc/resolv.conf", limit: fileBytesMax) ?? []
    }

    static func ofHost() throws -> NameServers { NameServers(resolvConf: try hostFile()) }

    var v4: [String] { addresses.filter { !$0.contains(":") } }
    var v6: [String] { addresses.filter { $0.contains(":") } }

    /// The step's resolv.conf.
    var file: [UInt8] {
        (addresses.map { Array("nameserver \($0)".utf8) } + settings).flatMap { $0 + [UInt8(ascii: "\n")] }
    }

    /// Nil for a text that is no address, and for a server that a step can't reach.
    private func route(to text: String) -> String? {
        let address = String(text.prefix { $0 != "%" })
        let isV6 = address.contains(":")
        var bytes = [UInt8](repeating: 0, count: 16)
        guard unsafe inet_pton(isV6 ? AF_INET6 : AF_INET, address, &bytes) == 1 else { return nil }
        if (isV6 ? v6 : v4).isEmpty { return isV6 ? Self.relay6 : Self.relay4 }
        // In the step, each of these is its own or its NAT's.
        let isLocal =
            isV6
            ? bytes[0] == 0 || bytes[0] >= 0xfe || bytes.starts(with: [0xfd, 0, 0, 0, 0, 0, 0, 0])
            : bytes[0] == 0 || bytes[0] == 127 || bytes.starts(with: [198, 19, 255])
        return isLocal ? nil : address
    }
}
