// Brings a small database to its quota.
package import Etcd

extension EtcdClient {
    /// Writes under keys of one byte until it throws `EtcdError`, where the quota is a mebibyte.
    package func fill() async throws {
        for place: UInt8 in 0..<250 {
            try await put([place], [UInt8](repeating: 7, count: 100_000))
            // etcd counts its size when it commits a batch, every 100 ms. Fast writes could all fall into one.
            if place > 10 { try await Task.sleep(for: .milliseconds(20)) }
        }
    }
}
