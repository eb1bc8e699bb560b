// Machines of availability that talk over simulated links in virtual time, on one thread: all from one seed.
import Foundation
import MembershipSimulation

// Looks inside: a mesh begins with all knowing all, and names that many know are kept once.
@testable import Gossip

/// The machines decide who is sent what. They are told what a node tells them: time, members, what it holds, packets.
struct HoldingsMesh {
    private struct Node {
        var holdings: Holdings
        let signer: CountedSigner
        var bytesReceived = 0
    }

    private struct Letter {
        let packet: AvailabilityPacket
        let bytesCount: Int
        let receiver: NodeName

        /// Written and read as on a link: what can't be read is lost. The value arrives, so that a batch is there once,
        /// however many nodes keep it.
        init?(_ effect: Holdings.Effect) {
            guard case .send(let packet, let receiver) = effect else { return nil }
            let bytes = packet.encoded()
            guard (try? AvailabilityPacket(bytes)) != nil else { return nil }
            self.packet = packet
            self.receiver = receiver
            bytesCount = bytes.count
        }
    }

    /// Nanoseconds of one way: at least this, and up to as much again.
    private static let delay: Int64 = 2_000_000
    private static let digestBytes = 32
    /// As many digits for each: machines sort nodes by name, which is then by number.
    private static let firstName = 10_000

    private(set) var bytesSent = 0
    /// CPU of the machines and of writing and reading packets, without signatures.
    private(set) var microseconds = 0
    private(set) var followed: [FollowedThing] = []

    private var nodes: [Node] = []
    private var numbers: [NodeName: Int] = [:]
    /// By owner.
    private var names: [SharedNames] = []
    private var heap = EventHeap<Letter>()
    private var links = SimulatedLinks()
    private var choices: SeededChoices
    private var now: Int64 = 0

    /// `count` nodes that hold `held` things each, and know that of each other.
    init(_ count: Int, holding held: Int, lossPercent: Int) {
        choices = SeededChoices(seed: UInt64(count))
        links.delay = Self.delay
        links.lossPercent = lossPercent
        for _ in 0..<count { add(holding: held) }
        // A node signs what it holds at its first exchange, which is at some time of the first second.
        for number in nodes.indices {
            let moment = nodes[number].holdings.wakeAt
            _ = nodes[number].holdings.step(.tick, at: moment)
        }
        now = SimulatedMesh.second
        meet()
        teachAll()
        for number in nodes.indices { wakeUp(number) }
    }

    var count: Int { nodes.count }

    var signaturesChecked: Int { nodes.reduce(0) { $0 + $1.signer.checked } }

    // MARK: What happens

    /// A node comes that holds `held` things and knows nothing of the others.
    mutating func join(holding held: Int) {
        add(holding: held)
        wakeUp(nodes.count - 1)
        meet()
    }

    /// Some node gets a thing: who knows of it when is noted from then on.
    mutating func follow() {
        let owner = choices.below(nodes.count)
        let things = things(1)
        for thing in things {
            followed.append(FollowedThing(thing.fingerprint, of: owner, to: nodes.count, at: now))
        }
        tell(.held(things), to: owner)
    }

    /// What was followed until now.
    mutating func takeFollowed() -> [FollowedThing] {
        defer { followed = [] }
        return followed
    }

    private mutating func add(holding held: Int) {
        guard let name = NodeName("n\(Self.firstName + nodes.count)") else { return }
        let signer = CountedSigner(name)
        let holdings = Holdings(
            name: name, key: FakeSigner.key(of: name), epoch: 1, signer: signer, seed: choices.next(),
            at: Moment(nanoseconds: now))
        numbers[name] = nodes.count
        nodes.append(Node(holdings: holdings, signer: signer))
        names.append(SharedNames())
        let things = things(held)
        tell(.held(things), to: nodes.count - 1)
    }

    private mutating func things(_ count: Int) -> [HeldDigest] {
        (0..<count).map { _ in HeldDigest(.layer, (0..<Self.digestBytes).map { _ in UInt8(choices.below(256)) }) }
    }

    /// Membership tells all of all.
    private mutating func meet() {
        let peers = nodes.map { Holdings.Peer(name: $0.holdings.name, key: $0.holdings.key) }
        for number in nodes.indices { tell(.members(peers), to: number) }
    }

    /// As some time later, when each heard of what all others hold.
    private mutating func teachAll() {
        let sets = nodes.map { node in
            let holdings = node.holdings
            var set = HeldSet(Holdings.Peer(name: holdings.name, key: holdings.key), at: Moment(nanoseconds: now))
            set.epoch = holdings.epoch
            set.version = holdings.batched
            set.names = holdings.own.names
            set.chain = holdings.ownChain
            return set
        }
        for number in nodes.indices {
            var others = sets
            others.remove(at: number)
            nodes[number].holdings.beliefs = others.reduce(0) { $0 + $1.names.count }
            nodes[number].holdings.sets = others
        }
    }

    // MARK: The newest node

    var bytesToNewest: Int { nodes.last?.bytesReceived ?? 0 }

    var newestKnowsAll: Bool {
        // Its sets are those of all nodes before it, in their order.
        guard let sets = nodes.last?.holdings.sets else { return true }
        return zip(nodes, sets).allSatisfy { $0.holdings.batched == $1.version }
    }

    // MARK: Time

    /// Each node gets `gained` things at the beginning of each second.
    mutating func run(seconds: Int, gaining gained: Int) {
        for _ in 0..<seconds {
            for node in nodes.indices where gained > 0 {
                let things = things(gained)
                tell(.held(things), to: node)
            }
            run(until: now + SimulatedMesh.second)
        }
    }

    /// Runs until `isDone`, looked at ten times a second: seconds, or infinity when `limit` is over before.
    mutating func run(atMost limit: Int, until isDone: (HoldingsMesh) -> Bool) -> Double {
        let start = now
        while !isDone(self) {
            guard now - start < Int64(limit) * SimulatedMesh.second else { return .infinity }
            run(until: now + SimulatedMesh.second / 10)
        }
        return Double(now - start) / 1e9
    }

    private mutating func run(until end: Int64) {
        while let earliest = heap.earliest, earliest <= end, let entry = heap.pop() {
            now = entry.time
            live(entry)
        }
        now = end
    }

    private mutating func live(_ entry: EventHeap<Letter>.Entry) {
        let node = Int(entry.node)
        guard let (from, letter) = heap.packet(of: entry) else {
            tell(.tick, to: node)
            return wakeUp(node)
        }
        nodes[node].bytesReceived += letter.bytesCount
        tell(.delivered(letter.packet, from: nodes[from].holdings.name), to: node)
        guard case .batches(let batches) = letter.packet else { return }
        for batch in batches { noteNames(of: batch.owner, at: node) }
    }

    private mutating func wakeUp(_ node: Int) { heap.wake(node, at: nodes[node].holdings.wakeAt.nanoseconds) }

    private mutating func tell(_ event: Holdings.Event, to node: Int) {
        let start = clock()
        let effects = nodes[node].holdings.step(event, at: Moment(nanoseconds: now))
        let letters = effects.compactMap { Letter($0) }
        microseconds += clock() - start
        for letter in letters { send(letter, from: node) }
    }

    private mutating func send(_ letter: Letter, from node: Int) {
        bytesSent += letter.bytesCount
        guard let to = numbers[letter.receiver] else { return }
        for time in links.arrivals(from: node, to: to, at: now, &choices) {
            heap.deliver(letter, from: node, to: to, at: time)
        }
    }

    /// `node` heard of what `owner` holds.
    private mutating func noteNames(of owner: NodeName, at node: Int) {
        guard let number = numbers[owner], let slot = nodes[node].holdings.slots[owner] else { return }
        for place in followed.indices where followed[place].owner == number {
            guard nodes[node].holdings.sets[slot].names.contains(followed[place].fingerprint) else { continue }
            followed[place].note(node, at: now)
        }
        names[number].share(&nodes[node].holdings.sets[slot])
    }
}

/// The names that a node held at its latest versions: all who know the same keep it once.
private struct SharedNames {
    /// Who is further behind keeps its own.
    private static let versionsMax = 64

    private var latest: [(version: UInt64, names: Set<UInt64>)] = []

    /// Nothing is dropped here and no life ends: so the version says what the names are.
    mutating func share(_ set: inout HeldSet) {
        if let same = latest.last(where: { $0.version == set.version }) {
            set.names = same.names
        } else {
            latest.append((set.version, set.names))
            if latest.count > Self.versionsMax { latest.removeFirst() }
        }
    }
}
