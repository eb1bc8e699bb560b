// When the ledger gains a voter, and when it must not.
import LedgerRPC
import MeshProtocol
import Testing

@testable import Enrollment

@Suite struct `Voter growth` {
    private static func status(_ name: String, _ word: String = "", hasFiles: Bool = true) -> VoterStatus {
        var status = VoterStatus()
        status.word = word
        status.url = "https://\(name)"
        status.hasFiles = hasFiles
        return status
    }

    /// - Parameter word: nil: its node does not answer.
    private static func voter(_ name: String, _ word: String? = "voter") -> VoterRoll.Row {
        let member = LedgerMember(name: name, id: 1, url: "https://\(name)", isLearner: false, isStarted: true)
        return VoterRoll.Row(name: name, member: member, status: word.map { status(name, $0) })
    }

    /// etcd knows a member's name only once it has started.
    private static func learner(_ name: String, isStarted: Bool) -> VoterRoll.Row {
        let member = LedgerMember(
            name: isStarted ? name : "", id: 1, url: "https://\(name)", isLearner: true, isStarted: isStarted)
        return VoterRoll.Row(name: member.name, member: member, status: nil)
    }

    private static func voters(_ names: String) -> [VoterRoll.Row] { names.map { voter(String($0)) } }

    private static func ready(_ names: String) -> [String: VoterStatus] {
        Dictionary(uniqueKeysWithValues: names.map { (String($0), status(String($0))) })
    }

    private static func growth(_ candidates: String, target: Int? = nil) -> VoterGrowth {
        VoterGrowth(candidates: candidates.map(String.init), target: target)
    }

    @Test(arguments: zip(0...7, [1, 1, 3, 3, 5, 5, 5, 5]))
    func `ends at one, three or five voters`(candidates: Int, expected: Int) {
        let names = String("bcdefgh".prefix(candidates))
        var (growth, members) = (Self.growth(names), "a")
        while case .admit(let name) = growth.step(members: Self.voters(members), statuses: Self.ready(names)) {
            members += name
        }
        #expect(members == String("abcde".prefix(expected)))
        #expect(growth == Self.growth(String(names.dropFirst(expected - 1))))
    }

    @Test func `takes no node without a voter token`() {
        var growth = Self.growth("b")
        #expect(growth.step(members: Self.voters("a"), statuses: Self.ready("bxyz")) == nil)
    }

    @Test func `does not count a candidate that is down or has no ledger certificate`() {
        var growth = Self.growth("bcd")
        var statuses = Self.ready("d")
        statuses["c"] = Self.status("c", hasFiles: false)
        #expect(growth.step(members: Self.voters("a"), statuses: statuses) == nil)
        statuses["c"] = Self.status("c")
        #expect(growth.step(members: Self.voters("a"), statuses: statuses) == .admit("c"))
    }

    @Test func `waits until a learner is promoted`() {
        var growth = Self.growth("c", target: 3)
        for isStarted in [false, true] {
            let members = Self.voters("a") + [Self.learner("b", isStarted: isStarted)]
            #expect(growth.step(members: members, statuses: Self.ready("c")) == nil)
        }
        #expect(growth.step(members: Self.voters("ab"), statuses: Self.ready("c")) == .admit("c"))
    }

    @Test func `starts a learner that was admitted before a restart`() {
        var growth = Self.growth("bc", target: 3)
        let members = Self.voters("a") + [Self.learner("b", isStarted: false)]
        #expect(growth.step(members: members, statuses: Self.ready("bc")) == .start("b"))
    }

    @Test func `never starts a member a second time`() {
        var growth = Self.growth("bc", target: 3)
        let members = Self.voters("a") + [Self.learner("b", isStarted: false)]
        let statuses = ["b": Self.status("b", "down"), "c": Self.status("c")]
        #expect(growth.step(members: members, statuses: statuses) == nil)
        #expect(growth.candidates == ["c"])
    }

    @Test(arguments: [nil, "", "down", "lost", "no quorum", "not made", "NOSPACE"])
    func `changes nothing while a voter is unhealthy`(word: String?) {
        var growth = Self.growth("de")
        #expect(growth.step(members: Self.voters("ab") + [Self.voter("c", word)], statuses: Self.ready("de")) == nil)
        #expect(growth == Self.growth("de"))
    }

    @Test func `begins no ledger where there is none`() {
        var growth = Self.growth("bcd")
        #expect(growth.step(members: [], statuses: Self.ready("bcd")) == nil)
    }

    @Test func `leaves an administrator's changes alone`() {
        var growth = Self.growth("bcde", target: 3)
        #expect(growth.step(members: Self.voters("abc"), statuses: Self.ready("d")) == nil)
        #expect(growth.step(members: Self.voters("ab"), statuses: Self.ready("cde")) == nil)
        #expect(growth.step(members: Self.voters("a"), statuses: Self.ready("bcd")) == nil)
        let learning = Self.voters("a") + [Self.learner("d", isStarted: false)]
        #expect(growth.step(members: learning, statuses: Self.ready("de")) == nil)
    }
}
