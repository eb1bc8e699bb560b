// Voters defragment their databases one after the other, and only while the others can agree without them.
import MeshProtocol
import Testing

@testable import VoterSupervisor

@Suite struct `The turn to make room` {
    private static let members = (1...3).map { LedgerMember(number: $0) }

    private static func status(_ number: Int, word: String = "voter", agrees: Bool = true, used: Int64) -> VoterStatus {
        var status = VoterStatus()
        status.url = members[number - 1].url
        status.word = word
        status.agrees = agrees
        status.databaseBytes = 60
        status.usedBytes = used
        status.quotaBytes = 100
        return status
    }

    @Test func `is one voter's where all have as much to give back`() {
        let all = (1...3).map { Self.status($0, used: 20) }
        let turns = Self.members.map { own in
            DefragmentationTurn.has(own.id, among: Self.members, all.filter { $0.url != own.url })
        }
        #expect(turns == [true, false, false])
    }

    @Test func `is the next one's when the first has done it`() {
        let (first, second, third) = (
            Self.status(1, used: 50), Self.status(2, used: 20), Self.status(3, used: 20)
        )
        #expect(DefragmentationTurn.has(2, among: Self.members, [first, third]))
        #expect(!DefragmentationTurn.has(3, among: Self.members, [first, second]))
    }

    @Test func `is nobody's while another is at it, ill or silent`() {
        let well = Self.status(3, used: 50)
        let isAtIt = Self.status(2, word: VoterHealth.roomWord, used: 50)
        #expect(!DefragmentationTurn.has(1, among: Self.members, [isAtIt, well]))
        #expect(!DefragmentationTurn.has(1, among: Self.members, [Self.status(2, agrees: false, used: 50), well]))
        #expect(!DefragmentationTurn.has(1, among: Self.members, [well]))
        #expect(!DefragmentationTurn.has(1, among: [], []))
    }

    @Test func `is that of the only voter`() {
        #expect(DefragmentationTurn.has(1, among: Array(Self.members.prefix(1)), []))
    }
}

extension LedgerMember {
    fileprivate init(number: Int) {
        self.init(
            name: "v\(number)", id: UInt64(number), url: "https://10.0.0.\(number):5095", isLearner: false,
            isStarted: true)
    }
}
