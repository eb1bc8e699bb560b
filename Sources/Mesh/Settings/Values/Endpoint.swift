// `HOST:PORT`, with brackets around IPv6.

package struct Endpoint: Hashable, Sendable, CustomStringConvertible {
    /// Without brackets.
    package let host: String
    package let port: Int

    /// Bytes of a host's name, RFC 1035.
    private static let hostBytesMax = 253
    /// Of a registry in whose name there is none.
    private static let registryPort = 443

    package init(host: String, port: Int) {
        self.host = host
        self.port = port
    }

    package init?(_ text: String) {
        guard let colon = text.utf8.lastIndex(of: UInt8(ascii: ":")) else { return nil }
        let digits = text[text.utf8.index(after: colon)...]
        var host = text[..<colon]
        guard digits.utf8.allSatisfy({ (UInt8(ascii: "0")...UInt8(ascii: "9")).contains($0) }), let port = Int(digits),
            (1...65_535).contains(port)
        else { return nil }
        if host.utf8.first == UInt8(ascii: "["), host.utf8.last == UInt8(ascii: "]") {
            host = host.dropFirst().dropLast()
            guard host.utf8.contains(UInt8(ascii: ":")), host.utf8.allSatisfy(Self.isAddressByte) else { return nil }
        } else {
            guard (1...Self.hostBytesMax).contains(host.utf8.count), host.utf8.allSatisfy(Self.isNameByte) else {
                return nil
            }
        }
        self.init(host: String(host), port: port)
    }

    /// A registry as names of images have it: the port may be missing.
    package init?(registry name: String) {
        guard let endpoint = Endpoint(name) ?? Endpoint("\(name):\(Self.registryPort)") else { return nil }
        self = endpoint
    }

    package var description: String { host.utf8.contains(UInt8(ascii: ":")) ? "[\(host)]:\(port)" : "\(host):\(port)" }

    package var isLoopback: Bool {
        // Anybody can register a name such as 127.example.com.
        host == "localhost" || host == "::1"
            || host.hasPrefix("127.") && host.utf8.allSatisfy { Self.isDigit($0) || $0 == UInt8(ascii: ".") }
    }

    /// Every address of the host: nothing that another host could call.
    package var isWildcard: Bool { host == "0.0.0.0" || host == "::" }

    /// The same listener as others call it who know the host by the address `other`; nil when only the host itself can.
    package func reachable(from other: Endpoint) -> Endpoint? {
        if isWildcard { return Endpoint(host: other.host, port: port) }
        return isLoopback && !other.isLoopback ? nil : self
    }

    private static func isAddressByte(_ byte: UInt8) -> Bool {
        isDigit(byte) || byte == UInt8(ascii: ":") || byte == UInt8(ascii: ".")
            || (UInt8(ascii: "a")...UInt8(ascii: "f")).contains(byte | 0x20)
    }

    private static func isNameByte(_ byte: UInt8) -> Bool {
        isDigit(byte) || (UInt8(ascii: "a")...UInt8(ascii: "z")).contains(byte | 0x20) || byte == UInt8(ascii: ".")
            || byte == UInt8(ascii: "-")
    }

    private static func isDigit(_ byte: UInt8) -> Bool { (UInt8(ascii: "0")...UInt8(ascii: "9")).contains(byte) }
}
