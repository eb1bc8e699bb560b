// What a stopping node hands over, and the messages that carry it.
import Digests
import MeshProtocol
import NodeState
import RPC
import Testing

extension GoldenMessages {
    static let handoverRequest = HandoverRequest(partition: "ci", steps: remembered, layers: [shipped])

    static var successorCard: NodeInfo {
        var card = lockingCard
        card.successor = "n2"
        return card
    }
}

@Suite struct `Results in use` {
    private typealias Table = ResultsInUse<String>

    private func results(_ numbers: UInt8...) -> Table.Results {
        Table.Results(
            steps: Set(numbers.map { StageDigest(of: ["\($0)"]) }),
            layers: Dictionary(uniqueKeysWithValues: numbers.map { (BlobDigest(of: [$0]), Int64($0)) }))
    }

    @Test func `are joined by class, and go with their last client`() {
        var table = Table()
        table.use(results(1, 2), of: "ci", by: "ann")
        table.use(results(2, 3), of: "ci", by: "bob")
        table.use(results(4), of: "release", by: "bob")
        #expect(table.byClass == ["ci": results(1, 2, 3), "release": results(4)])
        table.forget("bob")
        #expect(table.byClass == ["ci": results(1, 2)])
    }

    @Test func `that came from a peer are kept for a limited time`() {
        var table = Table()
        table.use(results(1), of: "ci", by: "ann")
        table.inherit(results(2), of: "ci", now: .seconds(5))
        table.expire(now: Table.inheritedTime + .seconds(5))
        #expect(table.byClass == ["ci": results(1, 2)])
        table.expire(now: Table.inheritedTime + .seconds(6))
        #expect(table.byClass == ["ci": results(1)])
    }
}
