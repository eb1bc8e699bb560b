// Copies a running build's record to two nodes, and to another one when one of them fails.
import Digests
import MeshProtocol
package import NodeState
import RPC
import Synchronization

package final class RecordReplicator: Sendable {
    private struct Replica {
        let slot: Int
        let node: NodePlace
        var ends = RecordStream.allCases.map { RecordChunk($0, at: 0) }
        /// Follows the speed of the link, so that no call runs into its timeout.
        var chunkBytes = RecordReplicator.chunkBytesMin
        var knowsItIsPrimary = false
    }

    private struct State {
        /// The oldest first, which is the primary.
        var replicas: [Replica] = []
        var failures: [String: (time: Duration, reason: String)] = [:]
        /// Once the build has finished, when the rest of its log is given up so that its outcome arrives.
        var logDeadline: Duration?
    }

    private static let replicaCount = 2
    /// Also the heartbeat. A shorter build costs one call for each replica.
    private static let interval = Duration.milliseconds(500)
    private static let retryDelay = Duration.seconds(3)
    private static let chunkBytesMin = 128 << 10
    /// How long a finished build waits: for its log, for anything, and for the second complete replica.
    private static let flushTimeouts = (log: Duration.seconds(3), all: Duration.seconds(5), second: Duration.seconds(2))

    private let recorder: BuildRecorder
    private let nodes: @Sendable () -> [NodePlace]
    private let call: RecordCall
    private let cancel: @Sendable () -> Void
    private let state = Mutex(State())

    /// - Parameter cancel: stops the build.
    package init(
        _ recorder: BuildRecorder, nodes: @escaping @Sendable () -> [NodePlace], call: @escaping RecordCall,
        cancel: @escaping @Sendable () -> Void
    ) {
        self.recorder = recorder
        self.nodes = nodes
        self.call = call
        self.cancel = cancel
    }

    /// Runs until it is cancelled.
    ///
    /// - Parameter slowdown: the factor by which the interval is longer now. Heartbeats limit it to 10.
    package func run(slowdown: @escaping @Sendable () -> Int = { 1 }) async {
        await withDiscardingTaskGroup { group in
            for slot in 0..<Self.replicaCount {
                group.addTask {
                    while (try? await self.recorder.clock.sleep(Self.interval * min(slowdown(), 10))) != nil {
                        _ = await self.catchUp(slot)
                    }
                }
            }
        }
    }

    /// Sends the rest of a finished record, after `run` has returned. Nil if a node has all of it, or else why none has.
    package func flush() async -> String? {
        state.withLock { if $0.replicas.count < Self.replicaCount { $0.failures = [:] } }
        state.withLock { $0.logDeadline = recorder.clock.now() + Self.flushTimeouts.log }
        let isStored = await withTaskGroup(of: Bool?.self) { group in
            defer { group.cancelAll() }
            func addTimeout(_ time: Duration) {
                group.addTask {
                    try? await self.recorder.clock.sleep(time)
                    return nil
                }
            }
            for slot in 0..<Self.replicaCount { group.addTask { await self.catchUp(slot) } }
            addTimeout(Self.flushTimeouts.all)
            var results: [Bool] = []
            while results.count < Self.replicaCount, let result = await group.next() ?? nil {
                results.append(result)
                if result { addTimeout(Self.flushTimeouts.second) }
            }
            // The primary failed after the other replica was complete.
            if results.count == Self.replicaCount, let heir = state.withLock({ $0.replicas.first }),
                !heir.knowsItIsPrimary
            {
                group.addTask { await self.catchUp(heir.slot) }
                _ = await group.next()
            }
            return results.contains(true)
        }
        return isStored ? nil : state.withLock { $0.failures.values.map(\.reason).min() } ?? "no node answered in time"
    }

    /// False when no node is left for this slot.
    private func catchUp(_ slot: Int) async -> Bool {
        while !Task.isCancelled, let (replica, isPrimary) = replica(in: slot) {
            do {
                if try await send(to: replica, isPrimary: isPrimary) { return true }
            } catch {
                guard !Task.isCancelled else { break }
                state.withLock { state in
                    state.replicas.removeAll { $0.slot == slot }
                    state.failures[replica.node.name] = (recorder.clock.now(), "\(error)")
                }
            }
        }
        return false
    }

    /// True when the replica has everything so far.
    private func send(to replica: Replica, isPrimary: Bool) async throws -> Bool {
        let start = recorder.clock.now()
        let isLate = state.withLock { $0.logDeadline }.map { start >= $0 } ?? false
        let (summary, chunks, isLast) = try recorder.next(
            after: replica.ends, bytesMax: replica.chunkBytes, cutsLog: isLate)
        let answer = try await call(replica.node, .append(summary, chunks, isPrimary: isPrimary))
        if let name = answer.builds.first?.cancelledBy, !name.isEmpty, summary.outcome == .running,
            recorder.cancelledBy == nil
        {
            recorder.noteCancellation(by: name)
            cancel()
        }
        state.withLock { state in
            if let index = state.replicas.firstIndex(where: { $0.slot == replica.slot }) {
                state.replicas[index].ends = answer.chunks
                state.replicas[index].knowsItIsPrimary = isPrimary
                let isFast = recorder.clock.now() - start < Self.interval
                let sent = chunks.map(\.bytes.count).max() ?? 0
                state.replicas[index].chunkBytes = max(Self.chunkBytesMin, isFast ? sent * 2 : sent / 2)
            }
        }
        // A node that lost the end of its files in a crash gets it again.
        let hasGap = chunks.contains { sent in
            answer.chunks.contains { $0.stream == sent.stream && $0.offset < sent.offset }
        }
        if isLast, !hasGap { return true }
        guard answer.chunks != replica.ends else { throw TransientNodeError("\(replica.node.name) stores nothing") }
        return false
    }

    /// Nodes are chosen by rendezvous hashing, which spreads builds evenly.
    private func replica(in slot: Int) -> (Replica, isPrimary: Bool)? {
        let nodes = nodes()
        let now = recorder.clock.now()
        return state.withLock { state in
            state.replicas.removeAll { $0.slot == slot && !nodes.map(\.name).contains($0.node.name) }
            if let index = state.replicas.firstIndex(where: { $0.slot == slot }) {
                return (state.replicas[index], index == 0)
            }
            let free = nodes.filter { node in
                !state.replicas.contains { $0.node.name == node.name }
                    && state.failures[node.name].map { now - $0.time >= Self.retryDelay } ?? true
            }
            let ranked = free.map { ($0, rank: BlobDigest(of: Array((recorder.id + $0.name).utf8)).hex) }
            guard let (node, _) = ranked.min(by: { $0.rank < $1.rank }) else { return nil }
            let replica = Replica(slot: slot, node: node)
            state.replicas.append(replica)
            return (replica, state.replicas.count == 1)
        }
    }
}
