// The addresses that a node's steps can't reach, for requests that the node makes on a client's word.

/// Each entry is an address or `ADDRESS/BITS`.
package enum BlockedNetworks {
    /// For a step behind a NAT.
    package static func ofSteps() throws -> [String] { try NetworkRules.never4 + NetworkRules.never6 + ofThisHost() }

    package static func ofThisHost() throws -> [String] {
        let own = try NodeAddresses.now()
        return ["127.0.0.0/8"] + own.v4 + own.v6
    }
}
