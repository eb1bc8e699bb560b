// Failure detection in a mesh where many suspicions are refuted.
import Testing

@testable import Gossip

@Suite struct `A member that hears refutations` {
    private let peers = (0..<99).compactMap { PlayedPeer("p\($0)") }

    /// Each of `numbers` is a peer that announces its next incarnation.
    private func member(after numbers: some Sequence<Int>, areSuspected: Bool = true) throws -> LoneMember {
        var (lone, peers) = (try #require(LoneMember(known: peers)), peers)
        for number in numbers {
            if areSuspected { lone.hear([peers[98].accuses(peers[number].record)], from: peers[98]) }
            peers[number] = try #require(PlayedPeer("p\(number)", incarnation: peers[number].record.incarnation + 1))
            lone.hear([.record(peers[number].record)], from: peers[98])
        }
        return lone
    }

    /// The packets of some seconds in which every ping is answered.
    private func run(_ lone: inout LoneMember, seconds: Int) -> (pings: Int, gossip: [Packet]) {
        var (pings, gossip) = (0, [Packet]())
        for _ in 0..<seconds * 10 {
            for (packet, name) in LoneMember.packets(lone.wait(0.1)) {
                if case .gossip = packet.body { gossip.append(packet) }
                guard case .ping(let sequence) = packet.body, let peer = PlayedPeer(name) else { continue }
                pings += 1
                lone.hear([], from: peer, .ack(sequence: sequence, wallMilliseconds: 0))
            }
        }
        return (pings, gossip)
    }

    @Test(arguments: [(7, 24), (8, 12), (24, 6), (90, 3)])
    func `probes less often, for a minute`(refuting: Int, pings: Int) throws {
        var lone = try member(after: 0..<refuting)
        #expect(run(&lone, seconds: 24).pings == pings)
        _ = run(&lone, seconds: 56)
        #expect(run(&lone, seconds: 24).pings == 24)
    }

    @Test func `keeps its pace beside one flapping member, and beside changed cards`() throws {
        for var lone in [
            try member(after: repeatElement(0, count: 50)), try member(after: 0..<50, areSuspected: false),
        ] {
            #expect(run(&lone, seconds: 24).pings == 24)
        }
    }

    @Test func `gives a suspect longer, and still declares it dead`() throws {
        var lone = try member(after: 0..<24)
        for accuser in peers[91...94] { lone.hear([accuser.accuses(peers[90].record)], from: accuser) }
        _ = run(&lone, seconds: 23)
        #expect(lone.state(peers[90]) == .suspect)
        _ = run(&lone, seconds: 2)
        #expect(lone.state(peers[90]) == .dead)
    }

    @Test func `sends news in fewer and larger packets`() throws {
        var (calm, loaded) = (try member(after: 0..<90, areSuspected: false), try member(after: 0..<90))
        let (small, large) = (run(&calm, seconds: 1).gossip, run(&loaded, seconds: 1).gossip)
        #expect(small.count == 15 && large.count == 3)
        #expect(small.allSatisfy { $0.news.count < 91 } && large.allSatisfy { $0.news.count == 91 })
    }

    @Test func `waits longer for the target of another's probe`() throws {
        var lone = try member(after: 0..<24)
        lone.hear([], from: peers[91], .request(sequence: 7, target: peers[90].name))
        let nacks = [1.5, 0.2].map { seconds in
            LoneMember.packets(lone.wait(seconds)).count { if case .nack = $0.packet.body { true } else { false } }
        }
        #expect(nacks == [0, 1])
    }

    @Test func `needs more of them in a large mesh`() {
        var backoff = ProbeBackoff(isEnabled: true)
        for member: UInt64 in 0..<100 { backoff.noteRefutation(by: member, at: Moment(nanoseconds: 0)) }
        #expect([100, 1000, 5000].map(backoff.meshFactor) == [8, 3, 1])
    }
}
