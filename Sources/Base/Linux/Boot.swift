// Identifies the present boot of the host. Writes that were not synced can be relied on only within one boot.
import Glibc

package enum Boot {
    /// Linux's random ID (random(4)). Where it can't be read, each process has its own, and so trusts no unsynced write of
    /// another.
    package static let current: String = (try? read()) ?? String(UInt64.random(in: .min ... .max), radix: 16)

    private static let idBytes = 36

    private static func read() throws -> String {
        let file = try Kernel.open("/proc/sys/kernel/random/boot_id", flags: O_RDONLY)
        return String(decoding: try Kernel.readChunk(file, count: idBytes), as: UTF8.self)
    }
}
