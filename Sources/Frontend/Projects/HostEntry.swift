// One entry of `addHost`: a name for /etc/hosts and its addresses, in the forms of `docker build --add-host`.
import Glibc

// Safety: inet_pton reads a text and writes a value, both of this call.

package struct HostEntry: Sendable, Equatable {
    package let name: String
    /// IP addresses without brackets, or the word `host-gateway` alone.
    package let addresses: [String]

    /// `HOST:ADDRESS` or `HOST=ADDRESS`; ADDRESS may be a list with commas. nil for anything else.
    package init?(_ text: String) {
        guard let entry = Self(text, separator: "=") ?? Self(text, separator: ":") else { return nil }
        self = entry
    }

    private init?(_ text: String, separator: Character) {
        let parts = text.split(separator: separator, maxSplits: 1, omittingEmptySubsequences: false)
        guard parts.count == 2, !parts[0].isEmpty, parts[0].utf8.allSatisfy({ $0 > 0x20 && $0 != 0x7f && $0 != 0x23 })
        else { return nil }
        name = String(parts[0])
        addresses = parts[1].split(separator: ",", omittingEmptySubsequences: false).map { address in
            String(address.hasPrefix("[") && address.hasSuffix("]") ? address.dropFirst().dropLast() : address)
        }
        guard parts[1] == "host-gateway" || addresses.allSatisfy(Self.isAddress) else { return nil }
    }

    private static func isAddress(_ text: String) -> Bool {
        // As a C string the text would end at the first zero byte.
        guard !text.utf8.contains(0) else { return false }
        var four = in_addr()
        var six = in6_addr()
        return unsafe inet_pton(AF_INET, text, &four) == 1 || inet_pton(AF_INET6, text, &six) == 1
    }
}

extension DockerfileImage {
    /// `addHost` with one `host:address` for each address: the only form that steps carry.
    package var hostLines: [String] {
        addHost.compactMap { HostEntry($0) }.flatMap { entry in entry.addresses.map { entry.name + ":" + $0 } }
    }
}
