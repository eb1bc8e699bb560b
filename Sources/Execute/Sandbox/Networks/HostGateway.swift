// The address that `host-gateway` stands for in a step's /etc/hosts.

package enum HostGateway {
    /// An address of this host that is not on the loopback network, which a step's NAT never reaches. Like Docker's
    /// bridge address, it leads to servers that listen on all interfaces. It opens nothing that `NetworkRules` closes.
    package static func address() throws -> String {
        try NodeAddresses.now().v4.first { !$0.hasPrefix("127.") } ?? "127.0.0.1"
    }
}
