// TLS to Debian's etcd: which servers the client accepts, and that a failed handshake applies no write.
import Etcd
import EtcdTesting
import Foundation
import SystemPackage
import TestSupport
import Testing

@Suite(
    .tags(.io), .enabled(if: RealCluster.isExpected, Comment(rawValue: RealCluster.missing)), .timeLimit(.minutes(5)))
struct `TLS to etcd` {
    private static func tls(trusting server: RealCluster, as client: RealCluster) throws -> EtcdTLS {
        let (trusted, own) = try (
            #require(server.configurations[0].clientTLS), #require(client.configurations[0].clientTLS)
        )
        func read(_ path: FilePath) throws -> [UInt8] { Array(try Data(contentsOf: URL(filePath: path.string))) }
        return try EtcdTLS(
            authorities: read(trusted.authorities), certificate: read(own.certificate), key: read(own.key))
    }

    /// Why a write failed; it must be known as not applied.
    private static func rejection(at endpoints: [String], _ tls: EtcdTLS?) async throws -> String {
        var configuration = EtcdConfiguration(endpoints: endpoints, tls: tls)
        configuration.timeouts.call = .seconds(60)
        configuration.timeouts.connect = .seconds(60)
        let client = try EtcdClient(configuration)
        let error = await #expect(throws: EtcdError.self) { try await client.put([1], [1]) }
        try await client.shutdown()
        #expect(error?.kind == .unreachable && error?.outcome == .notApplied, "\(String(describing: error))")
        return error?.reason ?? ""
    }

    @Test func `applies no write when either side rejects a certificate`() async throws {
        try await RealCluster.run(hasTLS: true) { cluster in
            try await RealCluster.run(hasTLS: true) { other in
                // Without certificates the host's CAs are trusted, and the cluster's is none of them.
                for tls in [try Self.tls(trusting: other, as: cluster), nil] {
                    let reason = try await Self.rejection(at: cluster.endpoints, tls)
                    #expect(reason.hasSuffix("signed by an untrusted CA"))
                }
                // In TLS 1.3 this rejection comes after the client's handshake has ended.
                _ = try await Self.rejection(at: cluster.endpoints, Self.tls(trusting: cluster, as: other))
                let client = try cluster.client()
                #expect(try await client.get(Get(.one([1]))).count == 0)
                try await client.shutdown()
            }
        }
    }

    @Test func `uses the certificates that are current when it connects`() async throws {
        try await RealCluster.run(hasTLS: true) { cluster in
            try await RealCluster.run(hasTLS: true) { other in
                let valid = try Self.tls(trusting: cluster, as: cluster)
                let rejected = try Self.tls(trusting: cluster, as: other)
                // The second pair is that of a renewal that has replaced only one of its two files yet.
                let torn = EtcdTLS(authorities: valid.authorities, certificate: rejected.certificate, key: valid.key)
                for (first, current) in [(rejected, valid), (valid, torn)] {
                    var configuration = EtcdConfiguration(endpoints: cluster.endpoints, tls: first)
                    configuration.timeouts.connect = .seconds(60)
                    configuration.currentTLS = { current }
                    let client = try EtcdClient(configuration)
                    #expect(try await client.get(Get(.one([1]))).count == 0)
                    try await client.shutdown()
                }
            }
        }
    }

    @Test func `accepts a name that resolves to an address of the certificate, and carries many records`() async throws
    {
        try await RealCluster.run(hasTLS: true) { cluster in
            let client = try cluster.client(elsewhere: [cluster.endpoints[0].replacing("127.0.0.1", with: "localhost")])
            let value = (0..<1_200_000).map { UInt8(truncatingIfNeeded: $0 % 251) }
            try await client.put([1], value)
            let isSame = try await client.get(Get(.one([1]))).pairs.first?.value == value
            #expect(isSame)
            try await client.shutdown()
        }
    }
}
