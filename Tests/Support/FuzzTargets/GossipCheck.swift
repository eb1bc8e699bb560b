// Gossip of membership and availability: packets in a row to machines that believe every signature.
import Gossip

/// Two peers take turns; time goes on between packets, and with it what the machines say themselves.
func checkGossip(_ bytes: [UInt8]) throws(BrokenProperty) {
    var machines = GossipMachines()
    for (number, packet) in InputPieces(bytes).enumerated() {
        try checkPacket(packet)
        try machines.hear(packet, from: number)
    }
}

/// What is read is written, and read as the same.
private func checkPacket(_ bytes: [UInt8]) throws(BrokenProperty) {
    if let encoded = (try? Packet(bytes))?.encoded() {
        try require((try? Packet(encoded))?.encoded() == encoded, "written and read, it is another packet: \(encoded)")
    }
    if let encoded = (try? AvailabilityPacket(bytes))?.encoded() {
        try require(
            (try? AvailabilityPacket(encoded))?.encoded() == encoded,
            "written and read, it is another packet of availability: \(encoded)")
    }
}

private struct GossipMachines {
    private static let names = ["node", "n0", "n1"].compactMap { NodeName($0) }
    private static let start: Int64 = 1_800_000_000_000

    private var swim: Swim
    private var holdings: Holdings
    private var nanoseconds: Int64 = 0

    init() {
        let signer = BelievingSigner()
        var card = MemberInfo(peerAddress: "h:1", key: [1])
        card.slots = 1
        let moment = Moment(nanoseconds: 0)
        swim = Swim(
            name: Self.names[0], card: card, incarnation: 7, signer: signer, seed: 1,
            at: ClockReading(moment: moment, wallMilliseconds: Self.start))
        holdings = Holdings(name: Self.names[0], key: [1], epoch: 7, signer: signer, seed: 1, at: moment)
        _ = holdings.step(.members(Self.names.dropFirst().map { .init(name: $0, key: [1]) }), at: moment)
        _ = holdings.step(.held([HeldDigest(.step, [1]), HeldDigest(.blob, [2])]), at: moment)
    }

    mutating func hear(_ packet: [UInt8], from number: Int) throws(BrokenProperty) {
        let peer = Self.names[1 + number % 2]
        for event in [Swim.Event.received(packet, from: peer), .tick] {
            nanoseconds += 300_000_000
            let reading = ClockReading(
                moment: Moment(nanoseconds: nanoseconds), wallMilliseconds: Self.start + nanoseconds / 1_000_000)
            for case .send(let packet, _) in swim.step(event, at: reading) { try checkSent(packet.encoded()) }
        }
        for event in [Holdings.Event.received(packet, from: peer), .tick] {
            for case .send(let packet, _) in holdings.step(event, at: Moment(nanoseconds: nanoseconds)) {
                try checkSent(packet.encoded())
            }
        }
        try require(swim.rows.first?.state == .alive, "a packet made the node \(swim.rows[0].state) to itself")
        try require(swim.presentCount <= swim.rows.count, "more are there than are known")
        try require(holdings.ownCount == 2, "a packet changed what the node itself holds")
    }

    /// Others must be able to read it.
    private func checkSent(_ bytes: [UInt8]) throws(BrokenProperty) {
        try require(bytes.count <= Packet.bytesMax, "a packet of \(bytes.count) bytes is sent")
        let isRead =
            AvailabilityPacket.isOne(bytes) ? (try? AvailabilityPacket(bytes)) != nil : (try? Packet(bytes)) != nil
        try require(isRead, "a packet is sent that nobody can read: \(bytes)")
    }
}

/// Else nothing that is changed would get beyond its signature.
private struct BelievingSigner: RecordSigner {
    func signature(of message: [UInt8]) -> [UInt8] { [1] }
    func isGenuine(_ signature: [UInt8], of message: [UInt8], by name: NodeName, key: [UInt8]) -> Bool { true }
}
