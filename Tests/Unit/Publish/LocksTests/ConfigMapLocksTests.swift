// Locks in ConfigMaps, over TLS with a client's certificate.
import Digests
import Foundation
import Synchronization
import TestSupport
import Testing

@testable import Kubernetes
@testable import Locks

@Suite(.tags(.io)) struct `Locks in Kubernetes` {
    static let digest = StageDigest(of: ["stage"])

    /// Seconds that tests move.
    final class Time: Sendable {
        let now = Mutex<Int64>(1_800_000_000)
    }

    static func config(_ port: Int, user: String) -> String {
        """
        apiVersion: v1
        kind: Config
        current-context: admin@test
        clusters:
        - name: test
          cluster: {server: "https://127.0.0.1:\(port)", certificate-authority-data: \(ClusterCertificates.shared.base64("ca.pem"))}
        contexts:
        - name: admin@test
          context: {cluster: test, user: admin}
        users:
        - name: admin
          user: {\(user)}
        """
    }

    /// Certificate and key, one of them in a file.
    static var certificate: String {
        let files = ClusterCertificates.shared
        return "client-certificate-data: \(files.base64("client.pem")), client-key: \(files.folder)/client.key"
    }

    static func locks(
        _ port: Int, user: String = certificate, _ time: Time = Time(), _ news: HeardNews = HeardNews()
    ) throws -> ConfigMapLocks {
        let text = Data(config(port, user: user).utf8).base64EncodedString()
        guard
            case .kubernetes(let address) = try SynchronizationAddress(
                "kubernetes://werf-synchronization:admin@test@base64:\(text)", isFile: { _ in false })
        else { throw LockError("none") }
        let configs = KubernetesConfigs(
            base64: [], paths: [], context: nil, usual: "/nowhere", environment: [:],
            read: { path in [UInt8](try Data(contentsOf: URL(fileURLWithPath: path))) }, isFile: { _ in false })
        return try ConfigMapLocks(
            address, configs, times: `Locks of a server`.quick, now: { time.now.withLock { $0 } },
            uuid: { UUID().uuidString }, report: { news.hear($0) })
    }

    @Test func `exclude each other, and leave nothing`() async throws {
        let cluster = ClusterAPI()
        try await cluster.run { port in
            let (time, news) = (Time(), HeardNews())
            let held = try await Self.locks(port, time).take(project: "shop", digest: Self.digest)
            let name = "shop/stage/\(Self.digest.hex)"
            let key = "lockgate.io/" + JoinedHash.sha3([name])
            let map = cluster.state.withLock { $0.maps["werf-synchronization/werf-shop"] }
            let text = try #require(map?["metadata"]?["annotations"]?[key]?.string)
            let record = try JSONDecoder().decode(LeaseRecord.self, from: Data(text.utf8))
            #expect(record.lockName == name)
            #expect(record.ExpireAtTimestamp == 1_800_000_010)

            async let second = Self.locks(port, time, news).take(project: "shop", digest: Self.digest)
            try await news.waitForAny()
            await held.release()
            try await second.release()
            let left = cluster.state.withLock { $0.maps["werf-synchronization/werf-shop"] }
            #expect(left?["metadata"]?["annotations"] == .object([:]))
        }
    }

    @Test func `pass to others when their holder is gone`() async throws {
        let cluster = ClusterAPI()
        try await cluster.run { port in
            let time = Time()
            let slow = try await Self.locks(port, time).take(project: "shop", digest: Self.digest)
            time.now.withLock { $0 += 11 }
            let next = try await Self.locks(port, time).take(project: "shop", digest: Self.digest)
            await slow.keep()
            #expect(await !slow.isHeld())
            await slow.release()
            #expect(await next.isHeld())
            await next.release()
        }
    }

    /// All locks of a project are in one ConfigMap.
    @Test func `are written again when somebody else was faster`() async throws {
        let cluster = ClusterAPI()
        try await cluster.run { port in
            cluster.state.withLock { $0.rivals = 3 }
            let locks = try Self.locks(port)
            try await withThrowingTaskGroup(of: Void.self) { group in
                for number in 0..<6 {
                    group.addTask {
                        let digest = StageDigest(of: ["\(number)"])
                        try await locks.holding(project: "shop", digest: digest) { #expect(await $0.isHeld()) }
                    }
                }
                try await group.waitForAll()
            }
            #expect(cluster.state.withLock { $0.conflicts } >= 3)
            let left = cluster.state.withLock { $0.maps["werf-synchronization/werf-shop"] }
            #expect(left?["metadata"]?["annotations"] == .object([:]))
        }
    }

    @Test func `are asked for with a token, too`() async throws {
        let cluster = ClusterAPI()
        let file = ClusterCertificates.shared.folder + "/token"
        try Data("from-a-file\n".utf8).write(to: URL(fileURLWithPath: file))
        let program =
            #"exec: {command: sh, args: [-c, 'echo "{\"status\":{\"token\":\"$SAYS\"}}"'], env: [{name: SAYS, value: said}]}"#
        try await cluster.run { port in
            for user in ["token: written", "tokenFile: \(file)", program] {
                let held = try await Self.locks(port, user: Self.certificate + ", " + user)
                    .take(project: "shop", digest: Self.digest)
                await held.release()
            }
        }
        let expected: Set = ["Bearer written", "Bearer from-a-file", "Bearer said"]
        #expect(cluster.state.withLock { $0.authorizations } == expected)
    }

    @Test func `that are refused are an error that says what to do`() async throws {
        let cluster = ClusterAPI()
        cluster.state.withLock { $0.status = 403 }
        try await cluster.run { port in
            let error = await #expect(throws: LockError.self) {
                try await Self.locks(port).take(project: "shop", digest: Self.digest)
            }
            let text = error?.description ?? ""
            #expect(text.contains("HTTP 403") && text.contains("--synchronization"), "\(text)")
        }
    }
}
