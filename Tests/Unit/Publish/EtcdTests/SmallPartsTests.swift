// Decisions as values: what a refusal means, who is asked next, when a member is started again, and lines out of bytes.
import Testing

@testable import Etcd

@Suite struct `Refusals` {
    struct Case: Sendable {
        let code: Int
        let words: String?
        let kind: EtcdError.Kind
        let outcome: EtcdError.Outcome
    }

    static let cases = [
        Case(code: 14, words: "etcdserver: no leader", kind: .noLeader, outcome: .notApplied),
        Case(
            code: 14, words: "etcdserver: request timed out, possibly due to previous leader failure", kind: .noLeader,
            outcome: .unknown),
        Case(code: 2, words: "raft proposal dropped", kind: .noLeader, outcome: .notApplied),
        Case(code: 14, words: "etcdserver: leader changed", kind: .lost, outcome: .unknown),
        Case(code: 14, words: "etcdserver: server stopped", kind: .lost, outcome: .unknown),
        Case(code: 14, words: nil, kind: .lost, outcome: .unknown),
        Case(code: 4, words: "context deadline exceeded", kind: .timedOut, outcome: .unknown),
        Case(
            code: 3, words: "etcdserver: duplicate key given in txn request", kind: .refused(code: 3),
            outcome: .notApplied),
        Case(
            code: 8, words: "etcdserver: mvcc: database space exceeded", kind: .refused(code: 8), outcome: .notApplied),
        Case(code: 14, words: "etcdserver: unhealthy cluster", kind: .refused(code: 14), outcome: .notApplied),
    ]

    @Test(arguments: cases) func `say what became of a write`(_ given: Case) {
        let refusal = Refusal(code: given.code, given.words)
        #expect(refusal.kind == given.kind && refusal.outcome == given.outcome, "\(given)")
    }

    @Test func `are printed without control characters, and not at any length`() {
        let refusal = Refusal(code: 3, String(repeating: "\u{1B}[31m\n", count: 1_000))
        #expect(refusal.reason.count == 300 && !refusal.reason.contains("\u{1B}"))
    }

    @Test func `of a full database and of a lost history are known`() {
        let full = EtcdError(
            .refused(code: 8), .notApplied, call: "put", endpoint: "e",
            reason: "etcdserver: mvcc: database space exceeded")
        #expect(full.isFull && !full.isCompacted)
        let gone = EtcdError(
            .refused(code: 11), .notApplied, call: "get", endpoint: "e",
            reason: "etcdserver: mvcc: required revision has been compacted")
        #expect(gone.isCompacted && !gone.isFull)
    }
}

@Suite struct `Releases` {
    @Test(arguments: [
        ("3.3.27", false), ("3.4.0", true), ("3.4.23", true), ("3.5.0", false), ("3.5.2", false), ("3.5.3", true),
        ("3.5.10", true), ("3.6.0-rc.1", true), ("4.0.0", true), ("", true),
    ])
    func `that lose what they acknowledged are known`(version: String, isRight: Bool) {
        #expect(EtcdRelease.isRight(version) == isRight)
    }
}

@Suite struct `Endpoints` {
    @Test func `are tried once each, and the one that failed comes last`() {
        var order = EndpointOrder(count: 3)
        #expect(order.places == [0, 1, 2])
        order.failed(at: 0)
        #expect(order.places == [1, 2, 0])
        // Another call had begun before.
        order.failed(at: 0)
        #expect(order.places == [1, 2, 0])
        order.failed(at: 1)
        order.failed(at: 2)
        #expect(order.places == [0, 1, 2])
    }

    @Test func `get a write twice only when it was certainly not done`() {
        for kind: EtcdError.Kind in [.unreachable, .noLeader, .timedOut, .lost] {
            let unknown = EtcdError(kind, .unknown, call: "put", endpoint: "e", reason: "r")
            #expect(EndpointOrder.decide(unknown, isWrite: true) == .giveUp)
            #expect(EndpointOrder.decide(unknown, isWrite: false) == .askNext)
            let undone = EtcdError(kind, .notApplied, call: "put", endpoint: "e", reason: "r")
            #expect(EndpointOrder.decide(undone, isWrite: true) == .askNext)
        }
        let refused = EtcdError(.refused(code: 3), .notApplied, call: "put", endpoint: "e", reason: "r")
        #expect(EndpointOrder.decide(refused, isWrite: true) == .giveUp)
        #expect(EndpointOrder.decide(refused, isWrite: false) == .giveUp)
    }
}

@Suite struct `A member that ended` {
    @Test func `is started again more and more slowly, and at last not at all`() {
        var rule = RestartRule()
        rule.endsMax = 9
        let pauses = (0..<8).map { _ in rule.ended(after: .seconds(1)) }
        let expected: [Duration] = [0.5, 1, 2, 4, 8, 16, 30, 30].map { .seconds($0) }
        #expect(pauses == expected.map { .start(after: $0) })
        #expect(rule.ended(after: .seconds(1)) == .giveUp)
    }

    @Test func `and had been well begins anew`() {
        var rule = RestartRule()
        for _ in 0..<10 { _ = rule.ended(after: .zero) }
        #expect(rule.ended(after: .seconds(60)) == .start(after: .milliseconds(500)))
        #expect(rule.ended(after: .zero) == .start(after: .seconds(1)))
    }
}

@Suite struct `Lines` {
    @Test func `are the same however the bytes are cut`() {
        let text = Array("one\n\nthree is long\nfour".utf8)
        for count in 1...text.count {
            var cutter = LineCutter(bytesMax: 8)
            var lines: [LineCutter.Line] = []
            for start in stride(from: 0, to: text.count, by: count) {
                lines += cutter.take(text[start..<min(start + count, text.count)])
            }
            #expect(
                lines == [.whole(Array("one".utf8)), .whole([]), .cut(Array("three is".utf8))],
                "pieces of \(count)")
            #expect(cutter.finish() == Array("four".utf8))
            #expect(cutter.finish() == nil)
        }
    }
}

@Suite struct `A member's last word` {
    private static let words = "data-dir used by this member must be removed"

    @Test func `is believed as a message alone`() {
        #expect(EtcdMember.saysRemoved(#"{"level":"warn","ts":"t","msg":"\#(Self.words)"}"#))
        // Anybody may call a member by any name, and etcd repeats it.
        let name = #"\"msg\":\"\#(Self.words)\""#
        #expect(!EtcdMember.saysRemoved(#"{"msg":"rejected connection","server-name":"\#(Self.words)"}"#))
        #expect(!EtcdMember.saysRemoved(#"{"msg":"rejected connection","server-name":"\#(name)"}"#))
    }
}
