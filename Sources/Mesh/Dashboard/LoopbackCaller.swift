// Which user made a TCP connection on 127.0.0.1, from the kernel's table of sockets (proc_net(5)).
import Glibc
import Linux

enum LoopbackCaller {
    /// - Parameter address: the caller's `HOST:PORT`.
    static func isOwnUser(_ address: String, connectedTo port: Int) -> Bool {
        guard address.hasPrefix("127.0.0.1:"), let source = Int(address.trimmingPrefix("127.0.0.1:")),
            let table = try? Kernel.readAll(Handle.open(path: "/proc/net/tcp"), limit: 1 << 26)
        else { return false }
        let ends = [source, port].map { [Int(UInt32(0x7F00_0001).bigEndian), $0] }
        return String(decoding: table, as: UTF8.self).split(separator: "\n").contains { line in
            let words = line.split(separator: " ")
            // Only an established socket, state 01, has its owner's ID.
            return words.count > 7 && words[3] == "01" && words[7] == "\(geteuid())"
                && words[1...2].map { $0.split(separator: ":").compactMap { Int($0, radix: 16) } } == ends
        }
    }
}
