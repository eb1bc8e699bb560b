// Days since 1970 and their dates; the vectors are from Python's `datetime`.
import GoCompat
import Testing

@Suite struct `A civil date` {
    static let known: [(Int, [Int], Int, Int)] = [
        (-719_162, [1, 1, 1], 1, 1),
        (-135_081, [1600, 2, 29], 2, 60),
        (-25_508, [1900, 3, 1], 4, 60),
        (-1, [1969, 12, 31], 3, 365),
        (0, [1970, 1, 1], 4, 1),
        (9_075, [1994, 11, 6], 0, 310),
        (11_016, [2000, 2, 29], 2, 60),
        (20_088, [2024, 12, 31], 2, 366),
        (47_541, [2100, 3, 1], 1, 60),
        (2_932_896, [9999, 12, 31], 5, 365),
    ]

    @Test(arguments: known)
    func `is a count of days`(days: Int, parts: [Int], weekday: Int, dayOfYear: Int) {
        let date = CivilDate(daysSince1970: days)
        #expect([date.year, date.month, date.day] == parts)
        #expect(date.weekday == weekday && date.dayOfYear == dayOfYear)
        #expect(CivilDate(year: parts[0], month: parts[1], day: parts[2]).daysSince1970 == days)
    }

    @Test func `converts back on both sides of the year 0`() {
        let days = stride(from: -900_000, to: 100_000, by: 13)
        #expect(days.first { CivilDate(daysSince1970: $0).daysSince1970 != $0 } == nil)
    }

    @Test(arguments: [(1900, false), (2000, true), (2023, false), (2024, true)])
    func `has 29 February only in leap years`(year: Int, isLeap: Bool) {
        #expect(CivilDate(year: year, month: 2, day: 29).exists == isLeap)
    }

    @Test func `counts on past the end of a month`() {
        let march = CivilDate(year: 2023, month: 3, day: 3)
        #expect(CivilDate(year: 2023, month: 2, day: 31).daysSince1970 == march.daysSince1970)
    }
}
