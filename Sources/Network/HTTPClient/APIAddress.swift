// The address of an API that takes credentials.

/// An address that credentials may be sent to: https, or http on loopback.
package struct APIAddress: Sendable, CustomStringConvertible {
    /// With the port, unless that is the scheme's.
    package let host: String
    /// Empty, or it begins with a slash; it ends with none.
    package let path: String
    package let description: String

    package init?(_ text: String) {
        guard let address = WebAddress(text), address.scheme == .https || address.isLoopback,
            address.target == address.path
        else { return nil }
        host = address.hostAndPort
        path = address.path.hasSuffix("/") ? String(address.path.dropLast()) : address.path
        description = "\(address.scheme.rawValue)://\(host)\(path)"
    }
}
