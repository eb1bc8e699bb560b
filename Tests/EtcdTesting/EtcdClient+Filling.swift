// Brings a small database to its quota.
package import Etcd

extension EtcdClient {
    /// Writes 5 MB under keys of one byte, and so throws `EtcdError` where the quota is a mebibyte.
    package func fill() async throws {
        for place: UInt8 in 0..<50 { try await put([place], [UInt8](repeating: 7, count: 100_000)) }
    }
}
