// A voter's part in the ledger after any loss: never the beginning of a second one.
import MeshProtocol
import Testing

@testable import VoterSupervisor

@Suite struct `A voter's part` {
    private static let others = VoterCircle(
        token: "",
        members: [LedgerMember(name: "b", id: 0, url: "https://10.0.0.2:5095", isLearner: false, isStarted: true)])
    private static let beginners = VoterCircle(token: "word", members: others.members + others.members)

    @Test(
        arguments: [
            (nil, false, true, VoterPart.begins), (nil, false, false, .none), (nil, true, true, .goesOn),
            (.joined, true, true, .goesOn), (.joined, false, true, .lost), (.joined, false, false, .lost),
            (.joining(others), false, false, .joins(others)), (.joining(others), true, false, .goesOn),
            (.removed, true, true, .removed), (.removed, false, false, .removed),
        ] as [(VoterNote?, Bool, Bool, VoterPart)])
    func `follows from its note, its data and its config`(
        note: VoterNote?, hasData: Bool, isNamed: Bool, part: VoterPart
    ) {
        #expect(VoterPart(note, hasData: hasData, isNamed: isNamed) == part)
    }

    @Test(arguments: [VoterNote.joined, .removed, .joining(beginners), .joining(others)])
    func `is noted and read again`(note: VoterNote) {
        #expect(VoterNote(note.text) == note)
    }

    @Test func `is not guessed from a damaged note`() {
        #expect(VoterNote("") == nil && VoterNote("join") == nil)
    }
}
