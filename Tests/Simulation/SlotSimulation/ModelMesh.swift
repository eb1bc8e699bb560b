// The clock, the network and the measurements of the model, with times in milliseconds.
import MembershipSimulation
import Scheduling

final class ModelMesh {
    enum MessageKind: CaseIterable { case orders, events, requests, offers, recalls, polls }

    private(set) var nodes: [ModelNode] = []
    private(set) var now: Int64 = 0
    private(set) var messages: [MessageKind: Int64] = [:]
    private(set) var longestIdle: Int64 = 0
    var starts = 0
    var moves = 0
    var openBuilds = 0
    /// By step, when it first came to a queue.
    var queuedSince: [String: Int64] = [:]
    /// A scheduler that has just polled every node. New clients copy it.
    private(set) var discovered = Scheduler()
    private var events = EventHeap<() -> Void>()
    private var random: UInt64

    private static let startWindow = 2_000

    init(nodes count: Int, slots: Int, seed: UInt64) {
        random = seed
        nodes = (0..<count).map { ModelNode(Scheduler.NodeID(UInt32($0)), slots: slots, in: self) }
    }

    var moment: Scheduler.Moment { Scheduler.Moment(nanoseconds: now * 1_000_000) }

    /// Knuth's linear congruential generator.
    func below(_ limit: Int) -> Int {
        random = random &* 6_364_136_223_846_793_005 &+ 1_442_695_040_888_963_407
        return Int(random >> 33) % limit
    }

    func after(_ delay: Int64, _ action: @escaping () -> Void) {
        events.deliver(action, from: 0, to: 0, at: now + delay)
    }

    /// Repeats `action` until it gives false.
    func every(_ interval: Int64, _ action: @escaping () -> Bool) {
        after(interval) { if action() { self.every(interval, action) } }
    }

    func count(_ number: Int, _ kind: MessageKind) { messages[kind, default: 0] += Int64(number) }

    func send(_ kind: MessageKind, _ receive: @escaping () -> Void) {
        count(1, kind)
        after(1, receive)
    }

    /// A call whose reply changes nothing.
    func call(_ kind: MessageKind, _ receive: @escaping () -> Void) {
        count(1, kind)
        send(kind, receive)
    }

    /// Runs until all builds have ended, or for a hundred times the bound, which it gives.
    func run(builds: Int, images: Int) -> Int64 {
        var (work, lastEnd): (Int64, Int64) = (0, 0)
        for number in 0..<builds {
            let start = Int64(below(Self.startWindow))
            let chains: [[Int64]] = (0..<images).map { _ in [50, Int64(8_000 + below(4_000))] }
            for time in chains.map({ $0.reduce(0, +) }) {
                work = work + time
                lastEnd = max(lastEnd, start + time)
            }
            after(start) { ModelClient("b\(number)", in: self).build(chains) }
        }
        openBuilds = builds
        observe()
        let bound = max(work / Int64(nodes.count * nodes[0].slots), lastEnd)
        while openBuilds > 0, now < 100 * bound, let entry = events.pop() {
            now = entry.time
            events.packet(of: entry)?.packet()
        }
        return bound
    }

    private func observe() {
        for node in nodes where now < Self.startWindow { _ = discovered.step(node.arrival, now: moment) }
        if let queued = queuedSince.values.min(), let idle = nodes.compactMap(\.idleSince.first).min() {
            longestIdle = max(longestIdle, now - max(queued, idle))
        }
        after(20, observe)
    }
}
