// Leases change hands by werf's rules.
import Testing

@testable import Locks

@Suite struct LeaseRecordTests {
    static let now: Int64 = 1_800_000_000

    static func ask(
        _ record: LeaseRecord?, uuid: String, shared: Bool = false, as acquirer: String = "", after seconds: Int64 = 0
    ) -> (record: LeaseRecord, handle: LockHandle?) {
        let options = AcquireRequest.Options(shared: shared, acquirerId: acquirer)
        return LeaseRecord.acquiring(
            AcquireRequest(lockName: "shop.digest", opts: options), record, uuid: uuid, now: now + seconds)
    }

    @Test func oneHolds() throws {
        let (record, handle) = Self.ask(nil, uuid: "one")
        #expect(handle == LockHandle(uuid: "one", lockName: "shop.digest"))
        #expect(Self.ask(record, uuid: "two", after: LeaseRecord.seconds).handle == nil)
        // Renewed in time, it is held for longer.
        let renewed = try LeaseRecord.renewing(try #require(handle), record, now: Self.now + 9)
        #expect(Self.ask(renewed, uuid: "two", after: 19).handle == nil)
        let taken = Self.ask(renewed, uuid: "two", after: 20)
        #expect(taken.handle?.uuid == "two")
        #expect(throws: LockRefusal.leasedByOther) {
            try LeaseRecord.renewing(try #require(handle), taken.record, now: Self.now + 21)
        }
    }

    @Test func releasedIsGone() throws {
        let (record, handle) = Self.ask(nil, uuid: "one")
        #expect(try LeaseRecord.releasing(try #require(handle), record, now: Self.now) == nil)
        #expect(throws: LockRefusal.notLeased) {
            try LeaseRecord.releasing(try #require(handle), nil, now: Self.now)
        }
    }

    @Test func sharersHoldTogether() throws {
        let (record, handle) = Self.ask(nil, uuid: "one", shared: true)
        let second = Self.ask(record, uuid: "two", shared: true)
        #expect(second.handle == handle)
        #expect(Self.ask(second.record, uuid: "three").handle == nil)
        let left = try LeaseRecord.releasing(try #require(handle), second.record, now: Self.now)
        #expect(left?.SharedHoldersCount == 1)
    }

    /// An exclusive lock after a shared one that ran out must shut sharers out.
    @Test func aTakenOverLeaseIsWhatItsHolderAsked() {
        let (record, _) = Self.ask(nil, uuid: "one", shared: true)
        let taken = Self.ask(record, uuid: "two", after: 11)
        #expect(taken.handle != nil)
        #expect(Self.ask(taken.record, uuid: "three", shared: true, after: 12).handle == nil)
    }

    @Test func whoWaitsForLongestIsNext() throws {
        let (held, handle) = Self.ask(nil, uuid: "one")
        let early = Self.ask(held, uuid: "two", as: "b", after: 1).record
        let both = Self.ask(early, uuid: "three", as: "a", after: 2).record
        let released = try LeaseRecord.releasing(try #require(handle), both, now: Self.now + 3)
        #expect(Self.ask(released, uuid: "four", as: "a", after: 3).handle == nil)
        let next = Self.ask(released, uuid: "five", as: "b", after: 3)
        #expect(next.handle?.uuid == "five")
        #expect(next.record.QueueMembers?.keys.sorted() == ["a"])
    }
}
