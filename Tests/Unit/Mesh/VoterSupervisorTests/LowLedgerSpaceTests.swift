// When `weft mesh status` warns that a voter's records will soon fill its quota.
import MeshProtocol
import Testing
import VoterSupervisor

@Suite struct `A voter` {
    @Test(arguments: [(50, 100, false), (81, 100, true), (50, 0, false)] as [(Int64, Int64, Bool)])
    func `is short of room when its records fill most of its quota`(used: Int64, quota: Int64, isShort: Bool) {
        var status = VoterStatus()
        // What is in the file beside them can be had back.
        status.databaseBytes = 99
        status.usedBytes = used
        status.quotaBytes = quota
        #expect(status.isShort == isShort)
    }
}
