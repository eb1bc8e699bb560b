// When a lease is asked for, renewed and believed in: no clock runs here.
import Testing

@testable import Locks

@Suite struct `A lease that is held` {
    static let times = LeaseTimes()

    @Test func `is renewed every three seconds`() {
        var lease = HeldLease(askedAt: .seconds(1), Self.times)
        #expect(lease.renewal == .seconds(4))
        lease.renewed(askedAt: .seconds(4))
        #expect(lease.renewal == .seconds(7))
    }

    @Test func `is sure for a moment, counted from the question`() {
        var lease = HeldLease(askedAt: .zero, Self.times)
        #expect(lease.isSure(at: .milliseconds(999)))
        #expect(!lease.isSure(at: .seconds(1)))
        // The answer took long: the lease is as old as the question.
        lease.renewed(askedAt: .seconds(3))
        #expect(lease.isSure(at: .milliseconds(3_999)))
        #expect(!lease.isSure(at: .seconds(4)))
    }

    @Test func `is asked for again soon when nobody answers`() {
        var lease = HeldLease(askedAt: .zero, Self.times)
        lease.unanswered(at: .seconds(5))
        #expect(lease.renewal == .seconds(6))
        lease.renewed(askedAt: .seconds(20))
        #expect(lease.isSure(at: .seconds(20)), "nobody else can renew it")
    }

    @Test func `that is lost stays lost`() {
        var lease = HeldLease(askedAt: .zero, Self.times)
        lease.lost()
        lease.renewed(askedAt: .seconds(1))
        #expect(lease.renewal == nil)
        #expect(!lease.isSure(at: .seconds(1)))
    }
}

@Suite struct `Tries for a lock` {
    @Test func `come sooner at first, and then as werf's`() {
        var tries = LockTries(LeaseTimes())
        let pauses = (0..<5).map { tries.next(after: .heldByOther, at: .seconds($0 * 1_000))?.pause }
        #expect(pauses == [.milliseconds(250), .milliseconds(500), .seconds(1), .seconds(2), .seconds(2)])
    }

    @Test func `end when nobody answers`() {
        var tries = LockTries(LeaseTimes())
        #expect(tries.next(after: .silence, at: .zero)?.isNew == true)
        #expect(tries.next(after: .silence, at: .seconds(59))?.isNew == false)
        // Whoever answers is there.
        #expect(tries.next(after: .heldByOther, at: .seconds(60))?.isNew == true)
        #expect(tries.next(after: .silence, at: .seconds(100)) != nil)
        #expect(tries.next(after: .silence, at: .seconds(160)) == nil)
    }
}
