// What a step in a network of its own may not reach, as nftables rules inside that network.

/// Rules and not routes: a socket that is bound to the interface (SO_BINDTODEVICE, which needs no right) is sent past
/// `prohibit` and `blackhole` routes. They see all but packet sockets, for which a step has no right (CAP_NET_RAW).
struct NetworkRules {
    /// The network between step and NAT: a part of the range for tests of devices (RFC 2544), which hides no host.
    static let between = "198.19.255.0/24"

    /// This network, link-local with the clouds' metadata services, multicast, broadcast, the NAT itself, and the
    /// metadata services that have other addresses: Alibaba, Oracle, Azure.
    static let never4 = [
        "0.0.0.0/8", "127.0.0.0/8", "169.254.0.0/16", "224.0.0.0/3", between, "100.100.100.200", "192.0.0.192",
        "168.63.129.16",
    ]
    /// What leads nowhere from a network of a step's own, whoever made the step.
    static let nowhere4 = ["0.0.0.0/8", "127.0.0.0/8", "224.0.0.0/3", between]
    /// All that IPv6 has beside global addresses: loopback, mapped and translated IPv4, the NAT itself, unique local ones
    /// with the metadata services of Amazon and Google, link-local, multicast; and what carries an IPv4 address (Teredo,
    /// 6to4).
    static let never6 = ["::/3", "4000::/2", "8000::/1", "2001::/32", "2002::/16"]
    /// The same without unique local addresses (fc00::/7), but for the network that the NAT has among them.
    static let nowhere6 = [
        "::/3", "4000::/2", "8000::/2", "c000::/3", "e000::/4", "f000::/5", "f800::/6", "fd00::/64", "fe00::/7",
        "2001::/32", "2002::/16",
    ]

    /// The step's address in the network that slirp4netns always has for IPv6, and its gateway there.
    static let address6 = "fd00::100"
    static let gateway6 = "fe80::2"

    struct Route6: Equatable {
        let prefix: String
        let length: CInt

        static let global = Route6(prefix: "2000::", length: 3)
        static let uniqueLocal = Route6(prefix: "fc00::", length: 7)
        /// The prefix by which a network without IPv4 reaches IPv4 servers (RFC 6052).
        static let translated = Route6(prefix: "64:ff9b::", length: 96)
    }

    /// The node's own addresses.
    var node: NodeAddresses
    /// More addresses and networks, as `10.1.0.0/16`.
    var refused: [String] = []
    /// As `NetworkPool.Configuration.trustsSteps`.
    var trustsSteps = false
    /// Port 53 of these is open, whatever else their addresses are.
    var nameServers = NameServers()

    var needsV6: Bool { !routes6.isEmpty || !nameServers.v6.isEmpty }

    /// Routes to such addresses as the node has itself, so that getaddrinfo(3) tries no others first, and to name servers.
    var routes6: [Route6] {
        let wide =
            isTrustedWithoutV4
            ? [Route6.global, .uniqueLocal, .translated]
            : (node.hasGlobalV6 ? [Route6.global] : [])
                + (trustsSteps && node.hasUniqueLocalV6 ? [Route6.uniqueLocal] : [])
        return wide + nameServers.v6.filter { $0 != NameServers.relay6 }.map { Route6(prefix: $0, length: 128) }
    }

    /// A host with only IPv6 name servers may have no other way out than IPv6.
    private var isTrustedWithoutV4: Bool { trustsSteps && nameServers.v4.isEmpty }

    /// The relay for IPv4 is always open: the host may get such a server after the network was made.
    private var exceptions: String {
        let servers = Set(nameServers.addresses + [NameServers.relay4]).sorted().map {
            "\($0.contains(":") ? "ip6" : "ip") daddr \($0) meta l4proto { tcp, udp } th dport 53 accept"
        }
        return (servers + (isTrustedWithoutV4 ? ["ip6 daddr 64:ff9b::/96 accept"] : [])).joined(separator: "; ")
    }

    /// Programs are told at once: a connecting TCP socket takes a reset, but learns of an ICMP answer to its first packet
    /// only a second later. One transaction for nft(8): the rules of before are replaced, or stay when this fails.
    var text: String {
        let refused4 = (trustsSteps ? Self.nowhere4 : Self.never4 + node.v4) + refused.filter { !$0.contains(":") }
        let refused6 = (trustsSteps ? Self.nowhere6 : Self.never6 + node.v6) + refused.filter { $0.contains(":") }
        return """
            table inet weft
            delete table inet weft
            table inet weft {
                set refused4 {
                    type ipv4_addr; flags interval; auto-merge
                    elements = { \(refused4.joined(separator: ", ")) }
                }
                set refused6 {
                    type ipv6_addr; flags interval; auto-merge
                    elements = { \(refused6.joined(separator: ", ")) }
                }
                chain output {
                    type filter hook output priority 0; policy accept
                    oifname "lo" accept
                    \(exceptions)
                    ip daddr @refused4 meta l4proto tcp reject with tcp reset
                    ip daddr @refused4 reject with icmp type admin-prohibited
                    ip6 daddr { fe80::/10, ff02::/16 } meta l4proto icmpv6 accept
                    ip6 daddr @refused6 meta l4proto tcp reject with tcp reset
                    ip6 daddr @refused6 reject with icmpv6 type admin-prohibited
                }
            }
            """
    }

    /// An address or network as `text` may stand in a rule.
    static func isNetwork(_ text: String) -> Bool {
        !text.isEmpty && text.utf8.allSatisfy { "0123456789abcdefABCDEF.:/".utf8.contains($0) }
    }
}
