// This host's name and IP addresses.
import CommandSupport
import Glibc
import Linux
import PKI

// Safety: the list of getifaddrs is read before it is freed; buffers live for one call.

enum HostNetwork {
    /// The host's short name, as a name of the mesh.
    static var hostName: String {
        var buffer = [UInt8](repeating: 0, count: 256)
        _ = unsafe gethostname(&buffer, 255)
        return meshName(String(decoding: buffer.prefix { $0 != 0 && $0 != UInt8(ascii: ".") }, as: UTF8.self))
    }

    static func meshName(_ text: String) -> String {
        let words = text.lowercased().split { !$0.isASCII || !($0.isLetter || $0.isNumber) }
        let name = words.joined(separator: "-").prefix(MeshName.bytesMax).split(separator: "-").joined(separator: "-")
        return MeshName.problem(name) == nil ? name : "host"
    }

    /// With the interface of each. IPv6 addresses are included only if they need no scope.
    static var addresses: [(interface: String, address: HostAddress)] {
        var first: UnsafeMutablePointer<ifaddrs>?
        guard unsafe getifaddrs(&first) == 0 else { return [] }
        defer { unsafe freeifaddrs(first) }
        var found: [(String, HostAddress)] = []
        var next = unsafe first
        while let entry = unsafe next?.pointee {
            unsafe next = entry.ifa_next
            var text = [UInt8](repeating: 0, count: Int(NI_MAXHOST))
            let size = socklen_t(MemoryLayout<sockaddr_in6>.size)
            guard let socket = unsafe entry.ifa_addr,
                unsafe [AF_INET, AF_INET6].contains(Int32(socket.pointee.sa_family)),
                unsafe getnameinfo(socket, size, &text, socklen_t(NI_MAXHOST), nil, 0, NI_NUMERICHOST) == 0,
                let address = try? HostAddress(String(decoding: text.prefix { $0 != 0 }, as: UTF8.self))
            else { continue }
            found.append((unsafe String(cString: entry.ifa_name), address))
        }
        return found
    }

    static func isOwn(_ address: HostAddress) -> Bool {
        address.isLoopback || addresses.contains { $0.address == address }
    }

    /// The first address of the default route's interface; without such a route, the host's only address.
    static func defaultAddress() throws -> HostAddress {
        let all = addresses.filter { !$0.address.isLoopback }
        let table = (try? Kernel.readAll(Handle.open(path: "/proc/net/route"), limit: 1 << 24)) ?? []
        // Columns: interface, destination, gateway, flags, references, use, metric, mask.
        let routes = String(decoding: table, as: UTF8.self).split(separator: "\n").map { $0.split(separator: "\t") }
        let interface = routes.first { $0.count > 7 && $0[1] == "00000000" && $0[7] == "00000000" }?[0]
        if let found = all.first(where: { $0.interface[...] == interface }) ?? (all.count == 1 ? all[0] : nil) {
            return found.address
        }
        throw UsageError("cannot tell at which address other hosts reach this one: pass it with --address")
    }
}
