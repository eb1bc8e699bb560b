// Packets in and out, and the news that travels with them.

extension Swim {
    mutating func receive(_ bytes: [UInt8], from peer: NodeName) {
        do throws(Unreadable) {
            receive(try Packet(bytes), from: peer)
        } catch {
            counts.unreadablePackets += 1
            warn(.unreadablePacket, peer, "sent a malformed packet: \(error)")
        }
    }

    mutating func receive(_ packet: Packet, from peer: NodeName) {
        guard peer != own.name else { return }
        if case .rows(let buckets, let wantsAnswer, let isPart) = packet.body {
            return takeRows(packet.news, buckets, wantsAnswer: wantsAnswer, isPart: isPart, from: peer)
        }
        for item in packet.news {
            switch item {
            case .record(let record): _ = hear(record, from: peer, isNews: true)
            case .accusation(let accusation): hear(accusation, from: peer, isCompared: false)
            }
        }
        guard let slot = table.slot(of: peer) else { return introduce(to: peer) }
        switch packet.body {
        case .ping(let sequence): send(.ack(sequence: sequence, wallMilliseconds: wallMilliseconds), to: slot)
        case .ack(let sequence, let wall): noteAck(sequence, wallMilliseconds: wall, from: peer)
        case .request(let sequence, let target): relay(sequence, target, for: peer)
        case .nack(let sequence): noteNack(sequence)
        case .hashes(let hashes): answer(hashes, to: slot)
        case .gossip, .rows: break
        }
    }

    /// Who is not known gets no answer before it said who it is.
    private mutating func introduce(to stranger: NodeName) {
        guard !own.hasLeft, table.rows.count < Timing.membersMax else { return }
        let packet = Packet(.hashes(table.bucketHashes), news: [.record(own)])
        effects.append(.send(packet, to: .stranger(stranger)))
    }

    /// With news, the charge against the receiver first, so that it can refute (Lifeguard's buddy system).
    mutating func send(_ body: Packet.Body, to slot: Int) {
        send(body, charge(against: slot) + takeNews(), to: slot)
    }

    /// Without news: they would be lost on who is dead.
    mutating func ask(_ body: Packet.Body, _ slot: Int) { send(body, charge(against: slot), to: slot) }

    private func charge(against slot: Int) -> [News] {
        let row = table.rows[slot]
        guard let accusation = row.accusation, timing.usesLifeguard || row.state == .dead else { return [] }
        return [.accusation(accusation)]
    }

    private mutating func send(_ body: Packet.Body, _ items: [News], to slot: Int) {
        let record = table.rows[slot].record
        let destination = Destination.member(record.name, address: record.card.peerAddress)
        effects.append(.send(Packet(body, news: items), to: destination))
    }

    private mutating func takeNews() -> [News] {
        guard !news.isEmpty else { return [] }
        let table = table
        let bytesMax = Timing.newsBytesMax * Int(meshFactor)
        return news.take(bytesMax: bytesMax, sendsMax: timing.newsSends(members: members)) { item in
            guard let slot = table.slot(of: item.name) else { return false }
            let row = table.rows[slot]
            switch item {
            case .record(let record): return row.record === record
            case .accusation(let accusation):
                guard accusation.incarnation == row.record.incarnation else { return false }
                return accusation.charge == .gone ? row.accusation === accusation : row.state == .suspect
            }
        }
    }

    mutating func gossip() {
        gossipAt = now + timing.gossipInterval * meshFactor
        guard !news.isEmpty else { return }
        for slot in others(timing.gossipFanout, except: 0) where !news.isEmpty { send(.gossip, to: slot) }
    }

    /// Up to `count` random neighbors other than `except`.
    mutating func others(_ count: Int, except: Int) -> [Int] {
        Array(choices.permuted(table.neighbors().filter { $0 != except }).prefix(count))
    }
}
