// How a client gets stages made by a node that lacks something, or can't reach who has it.
import Digests
import Fetching
import MeshProtocol
import NodeState
import PeerConnections
import RemoteExecution
import Reports
import Solver
import Stages
import Synchronization
import TestSupport
import Testing
import Transport

@Suite(.tags(.io)) struct `A node's worker` {
    /// The node may be cut off from a holder that the client reaches.
    @Test func `lacks a layer only when the client finds it nowhere either`() async throws {
        let mesh = try await ScriptedMesh()
        let layer = LayerID(diffID: BlobDigest(of: [1]), byteCount: 1)
        let script = ScriptedNode(lacks: { Lacking(objects: [], layers: $0.layers.map(\.diffID)) })
        try await mesh.run(script) { worker in
            await #expect(throws: LostLayer.self) {
                try await worker.perform([ScriptedMesh.order(0, on: [layer])], report: { _ in }, progress: { _ in })
            }
        }
        #expect(mesh.elsewhere.asked == [layer.diffID])
    }

    @Test func `names the lowest of several lost layers`() async throws {
        let mesh = try await ScriptedMesh()
        let layers = (0..<20).map { LayerID(diffID: BlobDigest(of: [$0]), byteCount: 1) }
        let script = ScriptedNode(lacks: { _ in Lacking(objects: [], layers: layers[2...].map(\.diffID)) })
        try await mesh.run(script) { worker in
            let lost = await #expect(throws: LostLayer.self) {
                try await worker.perform([ScriptedMesh.order(0, on: layers)], report: { _ in }, progress: { _ in })
            }
            #expect(lost?.layer == layers[2].diffID)
        }
    }

    @Test func `is sent the bases of each stage of a shard that it can't fetch`() async throws {
        let mesh = try await ScriptedMesh()
        let made = StageOutcome.made(StageResult(layer: nil, pulledFrom: nil, duration: .zero))
        let denied = StageOutcome.unsupplied(message: "the registry wants a password")
        let answers = Mutex<ArraySlice<[StageOutcome]>>([[denied], [made, denied], [made]])
        let script = ScriptedNode(makes: { _ in answers.withLock { $0.popFirst() } ?? [.stopped] })
        let numbers = Mutex<[Int]>([])
        try await mesh.run(script) { worker in
            try await worker.perform([ScriptedMesh.order(0), ScriptedMesh.order(1)], report: { _ in }) { progress in
                if case .made(let number, _) = progress { numbers.withLock { $0.append(number) } }
            }
        }
        #expect(numbers.withLock { $0 } == [0, 1])
    }

    @Test func `is sent the bases of a stage again when the link broke meanwhile`() async throws {
        let mesh = try await ScriptedMesh(absenceMax: .seconds(30))
        let made = StageOutcome.made(StageResult(layer: nil, pulledFrom: nil, duration: .zero))
        let denied = StageOutcome.unsupplied(message: "the registry wants a password")
        let answers = Mutex<ArraySlice<StageOutcome>>([denied, denied, made])
        let questions = Mutex(0)
        let script = ScriptedNode(
            lacks: { [listener = mesh.node.listener] _ in
                let number = questions.withLock { questions in
                    questions += 1
                    return questions
                }
                if number == 1 {
                    listener.close { _ in true }
                    // No answer goes out before the link has ended.
                    try? await Task.sleep(for: .seconds(600))
                }
                return Lacking(objects: [], layers: [])
            }, makes: { _ in [answers.withLock { $0.popFirst() } ?? .stopped] })
        try await mesh.run(script) { worker in
            let order = try ScriptedMesh.order(0, root: .base(ScriptedMesh.emptyBase()))
            try await worker.perform([order], report: { _ in }, progress: { _ in })
        }
        #expect(questions.withLock { $0 } == 2)
    }

    @Test func `is given its order again when the link comes back, and nobody hears that it was gone`() async throws {
        let mesh = try await ScriptedMesh(absenceMax: .seconds(30))
        let made = StageOutcome.made(StageResult(layer: nil, pulledFrom: nil, duration: .zero))
        let orders = Mutex(0)
        let lost = Mutex<[String]>([])
        let script = ScriptedNode(makes: { [listener = mesh.node.listener] _ in
            let number = orders.withLock { orders in
                orders += 1
                return orders
            }
            guard number == 1 else { return [made] }
            listener.close { _ in true }
            try? await Task.sleep(for: .seconds(600))
            return [.stopped]
        })
        mesh.client.links.hear { link in lost.withLock { $0.append(link.name) } }
        try await mesh.run(script) { worker in
            try await worker.perform([ScriptedMesh.order(0)], report: { _ in }, progress: { _ in })
            #expect(lost.withLock { $0 } == [])
        }
        #expect(orders.withLock { $0 } == 2)
    }
}
