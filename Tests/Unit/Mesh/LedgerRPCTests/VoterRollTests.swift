// Which voters may go: the others have to agree without them.
import MeshProtocol
import Testing

@testable import LedgerRPC

@Suite struct `A roll of voters` {
    /// Capital letters have a vote, and answer; small ones have one and don't; a sign behind a letter: a learner.
    private func roll(_ text: String) -> VoterRoll {
        let letters = Array(text)
        return VoterRoll(
            letters.indices.filter { letters[$0] != "+" }.map { place in
                let (letter, isLearner) = (letters[place], letters.dropFirst(place + 1).first == "+")
                var status = VoterStatus()
                status.agrees = letter.isUppercase && !isLearner
                return VoterRoll.Row(
                    name: letter.lowercased(),
                    member: LedgerMember(
                        name: letter.lowercased(), id: 1, url: "", isLearner: isLearner, isStarted: true),
                    status: letter.isUppercase ? status : nil)
            })
    }

    @Test(arguments: ["ABC", "aBC", "ABCD", "AbCD", "AB", "ABc+", "aB", "ABCDe"])
    func `lets one go that is not needed`(text: String) {
        #expect(roll(text).refusal(toRemove: "a") == nil)
    }

    @Test(arguments: [
        ("ABc", "2 of the 2"), ("A", "only voter"), ("AB+", "only voter"), ("ABcd", "2 of the 3"), ("Ab", "1 of the 1"),
        ("BC", "not a ledger voter"),
    ])
    func `keeps one without which there is no majority`(text: String, words: String) {
        let refusal = roll(text).refusal(toRemove: "a") ?? ""
        #expect(refusal.contains(words), "\(refusal)")
    }

    @Test func `takes in nobody while a voter is down`() {
        #expect(roll("ABC").refusalToAdd == nil && roll("ABCd+").refusalToAdd == nil)
        #expect(roll("ABc").refusalToAdd?.contains("replace c NODE") == true)
    }

    @Test func `advises an odd number`() {
        #expect(roll("ABC").advice == nil && roll("ABCD+").advice == nil)
        #expect(roll("ABCD").advice?.contains("4 voters tolerate as many failures as 3 (1)") == true)
    }
}
