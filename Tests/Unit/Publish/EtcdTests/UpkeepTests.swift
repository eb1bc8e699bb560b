// When a database is compacted and defragmented: when it is full, and when most of a large file is holes.
import Etcd
import Testing

@Suite struct `Upkeep of a member` {
    @Test(
        arguments: [
            (10, 10, false, []), (60, 50, false, []), (60, 20, false, [.defragment]), (40, 1, false, []),
            (100, 90, true, [.compact, .defragment]), (100, 1, true, [.compact, .defragment]),
        ] as [(Int64, Int64, Bool, [MemberUpkeep.Step])])
    func `makes room where there is some to be had`(
        size: Int64, used: Int64, isFull: Bool, steps: [MemberUpkeep.Step]
    ) {
        #expect(MemberUpkeep.steps(size: size, used: used, quota: 100, isFull: isFull) == steps)
    }

    @Test func `can't help when most of the quota is in use`() {
        #expect(MemberUpkeep.isShort(used: 81, quota: 100) && !MemberUpkeep.isShort(used: 80, quota: 100))
    }

    @Test func `lets it write again when there is room`() {
        #expect(MemberUpkeep.mayWrite(size: 80, quota: 100) && !MemberUpkeep.mayWrite(size: 95, quota: 100))
    }
}
