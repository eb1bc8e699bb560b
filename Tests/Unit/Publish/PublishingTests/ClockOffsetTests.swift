// A host's clock among others: most of them decide which one is wrong.
import Testing

@testable import Publishing

@Suite struct `A clock among others` {
    @Test func `is wrong when others say so`() {
        #expect(ClockOffset.median([5_000]) == 5_000)
        #expect(ClockOffset.median([9_000, 0, 9_500]) == 9_000)
        #expect(ClockOffset.median([-7_000, -7_100, -7_200, 0]) == -7_100)
    }

    @Test func `is right when another one is wrong, or none was seen`() {
        #expect(ClockOffset.median([0, -9_000, 0]) == 0)
        #expect(ClockOffset.median([-9_000, 0, 0, 9_000]) == 0)
        #expect(ClockOffset.median([]) == 0)
    }

    @Test func `is not known to be right when half of them say otherwise`() {
        #expect(ClockOffset.median([0, 9_000]) == 9_000)
        #expect(ClockOffset.median([-9_000, 0]) == -9_000)
        #expect(ClockOffset.median([0, 9_000, 0, 9_000]) == 9_000)
    }
}
