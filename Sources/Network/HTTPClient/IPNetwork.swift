// A range of IP addresses, as NO_PROXY, Docker's `insecure-registries` and the sandbox's rules name it.

package struct IPNetwork: Hashable, Sendable {
    private let bytes: [UInt8]
    private let bitCount: Int

    /// Reads `ADDRESS/BITS`, or one address.
    package init?(_ text: String) {
        let parts = text.split(separator: "/", maxSplits: 1, omittingEmptySubsequences: false)
        guard let bytes = NumericHost.bytes(String(parts[0])),
            let bitCount = parts.count == 1 ? bytes.count * 8 : Int(parts[1]), (0...bytes.count * 8).contains(bitCount)
        else { return nil }
        self.bytes = bytes
        self.bitCount = bitCount
    }

    /// False for a host that is a name. An IPv6 address may have brackets.
    package func contains(_ host: String) -> Bool {
        guard let other = NumericHost.bytes(host), other.count == bytes.count else { return false }
        return (0..<bitCount).allSatisfy { (bytes[$0 / 8] ^ other[$0 / 8]) & (0x80 >> UInt8($0 % 8)) == 0 }
    }
}
