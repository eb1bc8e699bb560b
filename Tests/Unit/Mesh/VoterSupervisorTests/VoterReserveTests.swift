// A voter's reserve on its disk: there while there is room, given up when there is none.
import Foundation
import SystemPackage
import Testing

@testable import VoterSupervisor

@Suite struct `A voter's reserve` {
    @Test(
        arguments: [
            (true, 10 << 20, .givenUp), (true, 1 << 30, nil), (false, 1 << 30, .made), (false, 10 << 20, nil),
            (true, 200 << 20, nil), (false, 200 << 20, nil),
        ] as [(Bool, Int64, VoterReserve.Change?)])
    func `follows the room that is left`(isThere: Bool, free: Int64, change: VoterReserve.Change?) {
        #expect(VoterReserve.change(isThere: isThere, free: free) == change)
    }
}
