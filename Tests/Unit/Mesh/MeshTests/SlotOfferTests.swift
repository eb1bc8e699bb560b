// How a node offers and reserves idle slots, and gives back queued steps.
import MeshSimulation
import RPC
import Solver
import Testing

@testable import MeshProtocol
@testable import NodeState

@Suite struct `An idle slot` {
    @Test func `is offered after the node's own queue, to the build with the fewest slots`() {
        var queue = SlotQueue(slots: 1)
        let (large, small, step) = (queue.request(running: 3), queue.request(running: 1), queue.enter("a"))
        for next in [step, small, large].map({ $0 ?? 0 }) {
            #expect(queue.grant() == [next])
            #expect(queue.grant() == [])
            queue.leave(next)
        }
    }

    @Test func `goes to different requests on different nodes`() {
        let firsts = (0..<20).flatMap { node in
            var queue = SlotQueue(slots: 1, node: "n\(node)")
            for _ in 0..<20 { _ = queue.request(running: 0) }
            return queue.grant()
        }
        #expect(firsts.count == 20 && Set(firsts).count >= 8)
    }

    @Test func `goes to a step that arrives before it is reserved`() {
        var queue = SlotQueue(slots: 1)
        let request = queue.request(running: 0) ?? 0
        #expect(queue.grant() == [request])
        let step = queue.enter("a") ?? 0
        #expect(queue.grant() == [step])
        #expect(queue.reserve(request) == false)
        queue.leave(step)
        #expect(queue.grant() == [request])
    }

    @Test(arguments: [false, true]) func `is reserved until its step comes or the request ends`(comes: Bool) {
        var queue = SlotQueue(slots: 1)
        let request = queue.request(running: 0) ?? 0
        _ = queue.grant()
        #expect(queue.reserve(request) == true)
        var next = queue.enter("other") ?? 0
        #expect(queue.grant() == [])
        queue.accept(request, for: "taker")
        #expect(queue.grant() == [])
        if comes { next = queue.enter("taker") ?? 0 } else { queue.leave(request) }
        #expect(queue.grant() == [next])
    }

    @Test func `is offered only with enough memory`() {
        var queue = SlotQueue(slots: 4, memory: 10)
        let step = queue.enter("a", memory: 6) ?? 0
        let requests = [5, 4, 1].enumerated().map { queue.request(running: $0, memory: Int64($1)) ?? 0 }
        #expect(queue.grant() == [step, requests[1]])
    }

    @Test(arguments: [false, true]) func `is held against a larger build unless its step was final`(isFinal: Bool) {
        var queue = SlotQueue(slots: 1)
        queue.tick()
        _ = queue.enter("small", isFinal: isFinal)
        for ticket in queue.grant() { queue.leave(ticket) }
        let request = queue.request(running: 2) ?? 0
        for _ in 0..<SlotQueue.holdTicks where !isFinal {
            #expect(queue.grant() == [])
            queue.tick()
        }
        #expect(queue.grant() == [request])
        #expect(!queue.expectsSteps)
    }

    @Test func `has a bounded number of requests`() {
        var queue = SlotQueue(slots: 1)
        let tickets = (0...SlotQueue.waitersMax).compactMap { _ in queue.request(running: 0) }
        #expect(tickets.count == SlotQueue.waitersMax)
    }
}

@Suite struct `A recalled step` {
    /// Its slot becomes free after 100 ms.
    private func story(seed: UInt64, recallAt milliseconds: Int) throws -> [String] {
        try Simulation.run(seed: seed) { clock in
            let (admission, events, diary) = (Admission(slots: 1), EventQueue(of: Drawn.title), Diary())
            let voice = StageLogBroadcaster(StageLogBroadcaster.Listener(number: 1, title: Drawn.title, events: events))
            await withDiscardingTaskGroup { group in
                group.addTask { _ = try? await admission.run("a") { try await clock.sleep(for: .milliseconds(100)) } }
                group.addTask {
                    try? await clock.sleep(for: .milliseconds(milliseconds))
                    for _ in 0..<seed % 8 { await Task.yield() }
                    events.recall()
                }
                do {
                    try await clock.sleep(for: .milliseconds(10))
                    _ = try await admission.run("b", voice: voice) {
                        diary.write("started")
                        try await clock.sleep(for: .milliseconds(100))
                        diary.write("\(admission.counts.running) runs")
                    }
                } catch { diary.write(error is StageRecalled ? "recalled" : "\(error)") }
            }
            if admission.counts != (0, 0) { diary.write("leaked") }
            return diary.lines
        }
    }

    @Test func `either leaves the queue or runs in its slot, and never both`() throws {
        let (left, ran) = (["recalled"], ["started", "1 runs"])
        #expect(try story(seed: 0, recallAt: 50) == left)
        #expect(try story(seed: 0, recallAt: 150) == ran)
        let races = try (UInt64(0)..<200).map { try story(seed: $0, recallAt: 100) }
        #expect(Set(races) == [left, ran])
    }
}
