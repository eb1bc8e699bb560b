// Transactions as etcd reads them, and its answers as values: golden bytes, of Google's own protobuf and of etcd 3.4.23.
import GRPC
import Testing

@testable import Etcd

@Suite struct `Transactions` {
    private func bytes(_ text: String) -> [UInt8] { Array(text.utf8) }
    private func hex(_ bytes: [UInt8]) -> String {
        bytes.map { ($0 < 16 ? "0" : "") + String($0, radix: 16) }.joined()
    }

    @Test func `are written as etcd reads them`() {
        let inner = Transaction(
            [.value(of: bytes("a"), is: bytes("1")), .isUnchanged(.all(startingWith: bytes("d/")), since: 41)],
            then: [.put(key: bytes("a"), value: bytes("2"), lease: 7)],
            otherwise: [.get(Get(.one(bytes("a")), limit: 2))])
        let outer = Transaction(
            [.isAbsent(bytes("e"))], then: [.transaction(inner), .delete(.all(startingWith: bytes("q")))])
        #expect(
            hex(outer.request)
                == "0a0710011a01652800123222300a0810031a01613a01310a0f080210021a02642f302a8204026430120a12080a01611201321807"
                + "1a070a050a0161180212081a060a0171120172")
        #expect(outer.operationCount == 4)
    }

    @Test func `of nothing are nothing`() { #expect(Transaction(then: []).request == []) }

    @Test func `reads say only what differs from etcd's own choice`() {
        #expect(hex(Transaction(then: [.get(Get(.one(bytes("a"))))]).request) == "12050a030a0161")
        let all = Get(
            .all(startingWith: []), limit: 9, revision: 5, isKeysOnly: true, isCountOnly: true, isDescending: true)
        #expect(hex(Transaction(then: [.get(all)]).request) == "12120a10" + "0a010012010018092005280240014801")
    }

    private static let answer: [UInt8] = {
        let digits = Array(
            ("0a1908c0eee9999387efa8a30110c0c0caafc1ba96892e1803200210011a1c221a0a001a160a140a021802120c0a0161100218022001"
                + "2a013120011a0e220c0a0010011a0612040a0218031a061a040a021803").utf8)
        return stride(from: 0, to: digits.count, by: 2).compactMap {
            UInt8(String(decoding: digits[$0..<$0 + 2], as: UTF8.self), radix: 16)
        }
    }()

    private var asked: Transaction {
        let get = Transaction.Operation.get(Get(.one(bytes("a"))))
        let put = Transaction.Operation.put(key: bytes("b"), value: bytes("2"))
        let nested = Transaction.Operation.transaction(Transaction(then: [put], otherwise: [get]))
        return Transaction(then: [nested, nested, .delete(.one(bytes("q")))])
    }

    @Test func `answers become values`() throws {
        let answer = try #require(asked.answer(Self.answer[...]))
        #expect(answer.succeeded && answer.revision == 3 && answer.parts.count == 3)
        guard case .transaction(let lost) = answer.parts[0], case .got(let range) = lost.parts.first else {
            Issue.record("\(answer)")
            return
        }
        #expect(!lost.succeeded)
        let pair = KeyValue(key: bytes("a"), value: bytes("1"), createRevision: 2, modRevision: 2, version: 1)
        #expect(range.pairs == [pair] && range.count == 1 && !range.hasMore && range.revision == 2)
        #expect(answer.parts[2] == .deleted(0))
    }

    @Test func `answers to something else are none`() {
        let put = Transaction.Operation.put(key: bytes("b"), value: bytes("2"))
        #expect(Transaction(then: [put]).answer(Self.answer[...]) == nil)
        #expect(Transaction(then: [put, put, put]).answer(Self.answer[...]) == nil)
        #expect(asked.answer([0x10, 1]) == nil)
        #expect(asked.answer([0x0A, 200]) == nil)
        #expect(asked.answer([]) == nil)
    }

    @Test func `changed bytes are an answer or none, and never more`() {
        var random = SeededGenerator(seed: 1)
        let whole = Self.answer
        for _ in 0..<3_000 {
            var changed = whole
            for _ in 0..<Int.random(in: 1...4, using: &random) where !changed.isEmpty {
                let place = Int.random(in: 0..<changed.count, using: &random)
                switch Int.random(in: 0..<3, using: &random) {
                case 0: changed[place] = UInt8.random(in: 0...255, using: &random)
                case 1: changed.remove(at: place)
                default: changed = Array(changed[..<max(place, 1)])
                }
            }
            if let answer = asked.answer(changed[...]) { #expect(answer.parts.count == 3 || !answer.succeeded) }
        }
    }

    @Test func `answers are read in any order of their fields, and unknown ones passed over`() {
        let put: [UInt8] = [0x1A, 4, 0x12, 2, 0x0A, 0]
        // Field 9: a number, eight bytes, two, and four.
        let unknown: [UInt8] = [0x48, 0xFF, 1, 0x49, 1, 2, 3, 4, 5, 6, 7, 8, 0x4A, 2, 7, 7, 0x4D, 1, 2, 3, 4]
        let answer = Transaction(then: [.put(key: [1], value: [2])])
            .answer((put + unknown + [0x10, 1] + [0x0A, 2, 0x18, 9])[...])
        #expect(answer == TransactionAnswer(succeeded: true, revision: 9, parts: [.put]))
    }

    @Test func `answers without end in depth are none`() {
        func nested(_ count: Int) -> [UInt8] {
            (0..<count).reduce([]) { inner, _ in
                ProtoWriter.message { $0.message(3) { $0.data(4, present: inner) } }
            }
        }
        #expect(WrittenTransaction(nested(40)[...]) != nil)
        #expect(WrittenTransaction(nested(60)[...]) == nil)
    }

    @Test func `ranges end behind their last key`() {
        #expect(KeyRange.all(startingWith: [1, 2]).end == [1, 3])
        #expect(KeyRange.all(startingWith: [1, 255]).end == [2])
        #expect(KeyRange.all(startingWith: [255, 255]).end == [0])
        #expect(KeyRange.all(startingWith: [1], after: [1, 9]) == KeyRange(key: [1, 9, 0], end: [2]))
    }
}

/// SplitMix64. Importing MeshSimulation's would compile all of Mesh for these tests.
private struct SeededGenerator: RandomNumberGenerator {
    var seed: UInt64

    mutating func next() -> UInt64 {
        seed &+= 0x9E37_79B9_7F4A_7C15
        var mixed = (seed ^ (seed >> 30)) &* 0xBF58_476D_1CE4_E5B9
        mixed = (mixed ^ (mixed >> 27)) &* 0x94D0_49BB_1331_11EB
        return mixed ^ (mixed >> 31)
    }
}
