// A ledger in an etcd of the user's, who lets it have the keys below its prefix and no others.
import Etcd
import EtcdTesting
import Foundation
import Ledgers
import SystemPackage
import TestSupport
import Testing

@Suite(
    .tags(.io), .enabled(if: RealCluster.isExpected, Comment(rawValue: RealCluster.missing)), .timeLimit(.minutes(5)))
struct `A ledger that may use its own keys alone` {
    private static let prefix = "shop/"

    @Test func `sees that a majority agrees`() async throws {
        try await RealCluster.run(hasTLS: true) { cluster in
            let client = try cluster.client()
            _ = try await MeshLedger.initialise(client, epoch: "one", prefix: Self.prefix)
            try Self.confine(cluster)
            await #expect(throws: EtcdError.self, "other keys are not forbidden") {
                try await client.get(Get(.one(Array("health".utf8))))
            }
            try await MeshLedger(client, epoch: "one", prefix: Self.prefix).requireReady()
            try await client.shutdown()
        }
    }

    /// The name in the certificate of the cluster's clients.
    private static let user = "voter"

    private static func confine(_ cluster: RealCluster) throws {
        for words in [
            ["role", "add", "ledger"], ["role", "grant-permission", "ledger", "readwrite", prefix, "--prefix"],
            ["user", "add", "root", "--no-password"], ["user", "grant-role", "root", "root"],
            ["user", "add", user, "--no-password"], ["user", "grant-role", user, "ledger"], ["auth", "enable"],
        ] { try control(cluster, words) }
    }

    private static func control(_ cluster: RealCluster, _ words: [String]) throws {
        let files = try #require(cluster.configurations.first?.clientTLS)
        let process = Process()
        process.executableURL = URL(filePath: "/usr/bin/etcdctl")
        process.arguments =
            [
                "--endpoints", cluster.endpoints.joined(separator: ","), "--cacert", files.authorities.string,
                "--cert", files.certificate.string, "--key", files.key.string,
            ] + words
        process.standardOutput = FileHandle.nullDevice
        try process.run()
        process.waitUntilExit()
        try #require(process.terminationStatus == 0, "etcdctl \(words.joined(separator: " "))")
    }
}
