// Detects proxies that only programs on this host can reach.

/// `LocalProxy` finds proxy variables that point to the loopback interface. A step with its own network could not reach
/// those.
package enum LocalProxy {
    /// Returns the name of the first `NAME=value` variable that points to a proxy on this host's loopback.
    package static func name(in variables: [String]) -> String? {
        for variable in variables where RunWork.isProxy(variable) {
            let parts = variable.split(separator: "=", maxSplits: 1).map(String.init)
            guard parts.count == 2, parts[0].lowercased() != "no_proxy", isLoopback(host(of: parts[1])) else {
                continue
            }
            return parts[0]
        }
        return nil
    }

    /// Whether a step gets the host's network because of a loopback proxy among its own variables. Those come from the
    /// Dockerfile or a base image, so they count only if the caller has allowed that network or has given such a proxy.
    ///
    /// - Parameter given: the caller's proxy settings, as `NAME=value`.
    package static func needsHostNetwork(_ variables: [String], given: [String], isAllowed: Bool) -> Bool {
        name(in: variables) != nil && (isAllowed || name(in: given) != nil)
    }

    /// Extracts the host from `scheme://user:password@host:port/`, in which all other parts are optional.
    private static func host(of address: String) -> String {
        var rest = address[...]
        if let scheme = rest.firstRange(of: "://") { rest = rest[scheme.upperBound...] }
        rest = rest.prefix { $0 != "/" }
        if let user = rest.lastIndex(of: "@") { rest = rest[rest.index(after: user)...] }
        guard !rest.hasPrefix("[") else { return String(rest.dropFirst().prefix { $0 != "]" }) }
        return String(rest.prefix { $0 != ":" })
    }

    private static func isLoopback(_ host: String) -> Bool {
        let host = host.lowercased()
        return host == "localhost" || host.hasSuffix(".localhost") || host.hasPrefix("127.") || host == "::1"
    }
}
