// Members that weft runs: ended by force they come back, and they end with whoever runs them.
import Etcd
import EtcdTesting
import Foundation
import Glibc
import SystemPackage
import TestSupport
import Testing

@Suite(
    .tags(.io), .enabled(if: RealCluster.isExpected, Comment(rawValue: RealCluster.missing)), .timeLimit(.minutes(5)))
struct `A member` {
    @Test func `that is killed is started again, with what it had`() async throws {
        try await RealCluster.run { cluster in
            let client = try cluster.client()
            try await client.put([1], [2])
            let process = try #require(cluster.process(0))
            cluster.send(SIGKILL, to: 0)
            try await waitUntil("the member has restarted") { cluster.process(0) != process }
            try await cluster.waitUntilReady()
            #expect(try await client.get(Get(.one([1]))).pairs.first?.value == [2])
            #expect(cluster.log.contains { $0.contains("etcd-version") || $0.contains("etcd Version") })
            try await client.shutdown()
        }
    }

    /// etcd keeps 5,000 entries before its last snapshot for those who are behind; who needs older ones is sent the database.
    @Test(.tags(.slow)) func `that missed more than the log has begins from a snapshot, and again from its own`()
        async throws
    {
        try await RealCluster.run(3, change: { $0.snapshotCount = 100 }) { cluster in
            let leader = try #require(try await cluster.leader())
            let behind = (leader + 1) % 3
            let (client, own) = (try cluster.client([leader]), try cluster.client([behind]))
            cluster.send(SIGSTOP, to: behind)
            let (writers, each) = (40, 150)
            try await withThrowingDiscardingTaskGroup { group in
                for writer in 0..<writers {
                    group.addTask { for key in 0..<each { try await client.put([1, UInt8(writer), UInt8(key)], [2]) } }
                }
            }
            for _ in 0..<2 {
                let process = cluster.process(behind)
                cluster.send(SIGKILL, to: behind)
                try await waitUntil("the member has restarted") { cluster.process(behind) != process }
                try await cluster.waitUntilReady()
                let found = try await own.get(Get(.all(startingWith: [1]), isCountOnly: true))
                #expect(found.count == Int64(writers * each))
            }
            #expect(cluster.log.contains { $0.hasPrefix("m\(behind) ") && $0.contains("applying snapshot") })
            for client in [client, own] { try await client.shutdown() }
        }
    }

    @Test func `is stopped with the task that runs it`() async throws {
        let process = try await RealCluster.run { cluster in try #require(cluster.process(0)) }
        #expect(kill(process, 0) != 0 && errno == ESRCH)
    }

    @Test func `that cannot be started is given up`() async throws {
        try await RealCluster.run { cluster in
            var configuration = cluster.configurations[0]
            configuration.executable = "/nonexistent/etcd"
            var rule = RestartRule()
            rule.endsMax = 3
            rule.pauseMin = .milliseconds(1)
            let client = try cluster.client()
            let member = EtcdMember(configuration, client: client, restart: rule, log: { _ in }, tell: { _ in })
            await #expect(throws: MemberFailure.self) { try await member.run() }
            try await client.shutdown()
        }
    }

    @Test func `dies with the program that runs it`() async throws {
        let file = FileManager.default.temporaryDirectory.appending(path: "weft-etcd-\(UUID().uuidString)").path
        defer { try? FileManager.default.removeItem(atPath: file) }
        await #expect(processExitsWith: .signal(SIGKILL)) { [file = file as String] in
            try await RealCluster.run { cluster in
                let process = cluster.process(0) ?? 0
                try "\(process) \(cluster.configurations[0].dataFolder.removingLastComponent())".write(
                    toFile: file, atomically: true, encoding: .utf8)
                kill(getpid(), SIGKILL)
            }
        }
        let words = try String(contentsOfFile: file, encoding: .utf8).split(separator: " ")
        let process = try #require(words.first.flatMap { Int32($0) })
        // The kernel's word reaches it at once; who reaps it takes its time.
        try await waitUntil("the member has exited") { !isRunning(process) }
        try? FileManager.default.removeItem(atPath: String(words[1]))
    }

    private func isRunning(_ process: Int32) -> Bool {
        guard let text = try? String(contentsOfFile: "/proc/\(process)/stat", encoding: .utf8) else { return false }
        return !text.contains(") Z ")
    }
}

@Suite(
    .tags(.io), .enabled(if: RealCluster.isExpected, Comment(rawValue: RealCluster.missing)), .timeLimit(.minutes(5)))
struct `Three members` {
    @Test(.tags(.slow)) func `go on without their leader`() async throws {
        try await RealCluster.run(3) { cluster in
            let client = try cluster.client()
            let before = try await client.put([1], [1])
            // A busy host has elections of its own.
            var known: Int?
            try await waitUntil("there is a leader") {
                known = try await cluster.leader()
                return known != nil
            }
            let leader = try #require(known)
            cluster.send(SIGSTOP, to: leader)
            defer { cluster.send(SIGCONT, to: leader) }
            let others = try cluster.client(cluster.configurations.indices.filter { $0 != leader })
            var after: Int64?
            try await waitUntil("the others accept a write", timeout: .seconds(200)) {
                after = try? await others.put([1], [2])
                return after != nil
            }
            #expect(try #require(after) > before)
            try await others.shutdown()
            try await client.shutdown()
        }
    }

    @Test(.tags(.slow)) func `agree on nothing when two of them are gone, and say so`() async throws {
        var timeouts = EtcdTimeouts()
        timeouts.call = .seconds(20)
        try await RealCluster.run(3) { [timeouts] cluster in
            let client = try cluster.client([0], timeouts: timeouts)
            try await client.put([1], [1])
            for index in 1...2 { cluster.send(SIGSTOP, to: index) }
            defer { for index in 1...2 { cluster.send(SIGCONT, to: index) } }
            await #expect {
                try await client.put([1], [2])
            } throws: { error in
                // Perhaps it is done when they are back.
                (error as? EtcdError)?.outcome == .unknown && (error as? EtcdError)?.kind == .noLeader
            }
            try await client.shutdown()
        }
    }

    @Test(.tags(.slow)) func `become four, and three again`() async throws {
        try await RealCluster.run(3) { cluster in
            let client = try cluster.client()
            // etcd adds no member until all have been connected for some seconds.
            var added: EtcdPeer?
            try await waitUntil("the learner is added", timeout: .seconds(120), interval: .milliseconds(200)) {
                added = try? await client.addMember(
                    peerURLs: ["http://127.0.0.1:\(ClosedPort.number)"], asLearner: true)
                return added != nil
            }
            let learner = try #require(added)
            #expect(learner.isLearner && learner.peerURLs == ["http://127.0.0.1:\(ClosedPort.number)"])
            #expect(try await client.members().count == 4)
            // A follower may answer before the leader has applied the addition, and etcd 3.4 then promotes unchecked.
            // A linearizable read on every member waits for that.
            try await cluster.waitUntilReady()
            let refusal = await #expect(throws: EtcdError.self) { try await client.promoteMember(learner.id) }
            #expect(refusal?.description.contains("in sync with leader") == true)
            #expect(try await client.removeMember(learner.id))
            #expect(try await client.members().count == 3)
            #expect(try await !client.removeMember(learner.id))
            try await client.shutdown()
        }
    }
}
