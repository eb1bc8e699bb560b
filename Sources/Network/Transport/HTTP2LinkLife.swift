// A link between its byte machines: what the TLS side brings, deadlines, and the end.
import HTTP2
import HTTPMessages
import NIOCore

/// When something last happened on a link.
struct LinkClock {
    /// A body moved, or the socket took something.
    var movedAt = NIODeadline.now()
    /// The socket took more.
    var writableAt = NIODeadline.now()
    var pingedAt: NIODeadline?
    var rateCheckedAt = NIODeadline.now()
    var headSince: NIODeadline?
}

/// What came of a body since the rate was last looked at.
struct BodyRate {
    private var seen: Int64 = 0

    /// False when fewer than `least` bytes came.
    mutating func isEnough(_ bytes: Int64, least: Int64) -> Bool {
        defer { seen = bytes }
        return bytes - seen >= least
    }
}

extension HTTP2Link: PlaintextOwner {
    func receive(_ plaintext: RawSpan) {
        guard failure == nil, !isOver else { return }
        do throws(HTTP2Failure) {
            try session.receive(plaintext, at: .nanoseconds(Int64(NIODeadline.now().uptimeNanoseconds)))
        } catch {
            failure = error
        }
    }

    func readCycleEnded() {
        clock.pingedAt = nil
        guard let failure else { return settle() }
        breakOff(failure)
    }

    func writabilityChanged() { settle() }

    /// Tells the peer why, as far as that still goes.
    private func breakOff(_ failure: HTTP2Failure) {
        if case .limit(let name) = failure {
            owner?.brokeOff(.init(limit: name), name)
            session.terminate(.enhanceYourCalm)
        } else {
            owner?.brokeOff(.nonsense, "\(failure)")
            session.terminate(.protocolError)
        }
        _ = try? session.pump(atMost: limits.http2.sentFrameBytesMax)
        shell.flushOutgoing()
        shell.breakOff(.lost("\(failure)"))
    }

    func connectionEnded(_ failure: TransportFailure) {
        guard !isOver else { return }
        isOver = true
        let unread = mailbox.close()
        let open = streams
        streams = [:]
        for stream in open.values { end(stream, failure) }
        for mail in unread {
            if case .begin(let exchange) = mail {
                // Who writes it may be waiting for room.
                exchange.body?.abandon()
                exchange.fail(.refused)
            }
            if case .respond(_, _, .body(let body, _)) = mail { body.abandon() }
        }
        owner?.linkEnded(failure)
        owner = nil
    }
}

extension HTTP2Link: Watched {
    func overdue(at now: NIODeadline) -> String? {
        if session.isInsideHead {
            clock.headSince = clock.headSince ?? now
            if let since = clock.headSince, now - since > TimeAmount(limits.headTimeMax) { return "headTimeMax" }
        } else {
            clock.headSince = nil
        }
        endDiscardedStreams(at: now)
        return idle(at: now) ?? silent(at: now) ?? stalled(at: now) ?? slow(at: now)
    }

    private func idle(at now: NIODeadline) -> String? {
        guard streams.isEmpty, limits.isIdleClosed, now - clock.movedAt > TimeAmount(limits.idleTimeMax) else {
            return nil
        }
        session.terminate(.noError)
        settle()
        return ""
    }

    private func silent(at now: NIODeadline) -> String? {
        guard let silenceMax = limits.silenceTimeMax else { return nil }
        // From the question on: a process that was paused itself has heard nobody.
        if let pingedAt = clock.pingedAt {
            return now - pingedAt > TimeAmount(silenceMax / 3 * 2) ? "silenceTimeMax" : nil
        }
        let heardAt = NIODeadline.uptimeNanoseconds(UInt64(max(0, session.heardAt / .nanoseconds(1))))
        if now - heardAt > TimeAmount(silenceMax / 3) {
            clock.pingedAt = now
            session.ping()
            settle()
        }
        return nil
    }

    /// A socket that takes nothing ends the link; a peer that takes nothing of one body ends that stream. Signs of life don't
    /// count for either.
    private func stalled(at now: NIODeadline) -> String? {
        if shell.isWritable { clock.writableAt = now }
        guard now - clock.writableAt <= TimeAmount(limits.sendStallTimeMax) else { return "sendStallTimeMax" }
        if !streams.isEmpty { clock.movedAt = now }
        let stalled = streams.values.filter { isStalled($0, at: now) }
        for stream in stalled {
            owner?.brokeOff(.slowness, "sendStallTimeMax")
            session.reset(stream.id, .cancel)
        }
        if !stalled.isEmpty { settle() }
        return nil
    }

    private func isStalled(_ stream: Stream, at now: NIODeadline) -> Bool {
        let sent = session.sentBytes(of: stream.id)
        guard session.waitingBytes(of: stream.id) > 0, sent - stream.takenBytes < limits.takenBytesMin else {
            stream.takenBytes = sent
            stream.takenAt = now
            return false
        }
        return now - stream.takenAt > TimeAmount(limits.sendStallTimeMax)
    }

    /// Only bodies that are waited for: who reads slowly can't blame the sender.
    private func slow(at now: NIODeadline) -> String? {
        guard now - clock.rateCheckedAt > TimeAmount(limits.bodyRateWindow) else { return nil }
        clock.rateCheckedAt = now
        let slow = streams.values.filter { isSlow($0) }
        for stream in slow { owner?.bodyIsSlow(stream) }
        if !slow.isEmpty { settle() }
        return nil
    }

    private func isSlow(_ stream: Stream) -> Bool {
        let perSecond = stream.exchange.map { $0.pace?.bytesPerSecondMin ?? 0 } ?? limits.bodyBytesPerSecondMin
        guard stream.isInboundOpen, perSecond > 0 else { return false }
        let wasSeen = stream.isRateSeen
        stream.isRateSeen = true
        let least = Int64(Double(perSecond) * (limits.bodyRateWindow / .seconds(1)))
        let isEnough = stream.rate.isEnough(stream.bytesIn, least: least)
        return wasSeen && !isEnough && (stream.inbound?.isDrained ?? false)
    }

    private func endDiscardedStreams(at now: NIODeadline) {
        let late = streams.values.filter { stream in
            stream.discardedSince.map { now - $0 > Self.discardTimeMax } ?? false
        }
        for stream in late { session.reset(stream.id, .cancel) }
        if !late.isEmpty { settle() }
    }
}
