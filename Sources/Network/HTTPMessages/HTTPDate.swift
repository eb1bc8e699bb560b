// Dates of HTTP (RFC 9110, section 5.6.7), in the only form that servers may send today.

package enum HTTPDate {
    private static let months = ["Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"]
    /// Of the first seven days of 1970.
    private static let weekdays = ["Thu", "Fri", "Sat", "Sun", "Mon", "Tue", "Wed"]
    private static let secondsPerDay: Int64 = 86_400
    /// From the first of March of the year 0 to 1970.
    private static let daysBefore1970: Int64 = 719_468

    /// Unix seconds of `Sun, 06 Nov 1994 08:49:37 GMT`.
    package static func seconds(_ text: some StringProtocol) -> Int64? {
        let words = text.split(separator: " ", omittingEmptySubsequences: false)
        guard words.count == 6, words[5] == "GMT", let day = Int64(words[1]), (1...31).contains(day),
            let month = months.firstIndex(where: { $0 == words[2] }), let year = Int64(words[3]),
            (1970...9999).contains(year)
        else { return nil }
        let clock = words[4].split(separator: ":", omittingEmptySubsequences: false).map { Int64($0) ?? -1 }
        guard clock.count == 3, (0...23).contains(clock[0]), (0...59).contains(clock[1]), (0...60).contains(clock[2])
        else { return nil }
        return days(year, Int64(month + 1), day) * secondsPerDay + clock[0] * 3_600 + clock[1] * 60 + clock[2]
    }

    /// The date of unix seconds; nobody's clock is before 1970.
    package static func text(_ seconds: Int64) -> String {
        let (days, time) = max(0, seconds).quotientAndRemainder(dividingBy: secondsPerDay)
        let (year, month, day) = date(days)
        let clock = [time / 3_600, time / 60 % 60, time % 60].map(twoDigits).joined(separator: ":")
        return "\(weekdays[Int(days % 7)]), \(twoDigits(day)) \(months[Int(month - 1)]) \(year) \(clock) GMT"
    }

    private static func twoDigits(_ number: Int64) -> String { number < 10 ? "0\(number)" : "\(number)" }

    /// Days from 1970-01-01, the year taken to begin in March so that leap days come last.
    private static func days(_ year: Int64, _ month: Int64, _ day: Int64) -> Int64 {
        let year = month <= 2 ? year - 1 : year
        let dayOfYear = (153 * ((month + 9) % 12) + 2) / 5 + day - 1
        return year * 365 + year / 4 - year / 100 + year / 400 + dayOfYear - daysBefore1970
    }

    /// The other way: of the 400 years after which the calendar begins anew, the year, and of that the day.
    private static func date(_ days: Int64) -> (year: Int64, month: Int64, day: Int64) {
        let (cycles, rest) = (days + daysBefore1970).quotientAndRemainder(dividingBy: 146_097)
        let year = (rest - rest / 1_460 + rest / 36_524 - rest / 146_096) / 365
        let dayOfYear = rest - (365 * year + year / 4 - year / 100)
        let part = (5 * dayOfYear + 2) / 153
        let month = part < 10 ? part + 3 : part - 9
        return (cycles * 400 + year + (month <= 2 ? 1 : 0), month, dayOfYear - (153 * part + 2) / 5 + 1)
    }
}
