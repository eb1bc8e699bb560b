// Converts times to and from RFC 3339 texts.
import GoCompat

/// Texts are written in UTC with milliseconds, and are read with any offset.
package enum Timestamp {
    private static let secondsPerDay: Int64 = 86_400

    /// `2026-01-02T03:04:05.678Z` of unix milliseconds.
    package static func text(milliseconds: Int64) -> String {
        let (seconds, millisecond) = CivilDate.divided(Int(milliseconds), by: 1_000)
        let (days, rest) = CivilDate.divided(seconds, by: Int(secondsPerDay))
        let date = CivilDate(daysSince1970: days)
        let clock = [rest / 3_600, rest / 60 % 60, rest % 60].map { padded($0, 2) }.joined(separator: ":")
        let fraction = padded(millisecond, 3)
        return "\(padded(date.year, 4))-\(padded(date.month, 2))-\(padded(date.day, 2))T\(clock).\(fraction)Z"
    }

    /// Unix nanoseconds of unix milliseconds; the last there are for times beyond the year 2262.
    static func nanoseconds(milliseconds: Int64) -> Int64 {
        let (product, overflows) = milliseconds.multipliedReportingOverflow(by: 1_000_000)
        return overflows ? (milliseconds < 0 ? .min : .max) : product
    }

    /// Unix nanoseconds of an RFC 3339 text; nil when it is none, or before 1678 or after 2262: Go's time of nothing is
    /// in the year 1.
    package static func nanoseconds(_ text: String?) -> Int64? {
        guard let bytes = text.map({ Array($0.utf8) }), bytes.count >= 20, bytes.count <= 40 else { return nil }
        func number(_ range: Range<Int>) -> Int64? { Int64(String(decoding: bytes[range], as: UTF8.self)) }
        guard let year = number(0..<4), let month = number(5..<7), let day = number(8..<10),
            let hour = number(11..<13), let minute = number(14..<16), let second = number(17..<19),
            (1...12).contains(month), (1...31).contains(day), (0...9_999).contains(year)
        else { return nil }
        var rest = bytes[19...]
        var fraction: Int64 = 0
        if rest.first == UInt8(ascii: ".") {
            let digits = rest.dropFirst().prefix { (48...57).contains($0) }
            let nine = (digits.map { $0 } + [UInt8](repeating: 48, count: 9)).prefix(9)
            fraction = Int64(String(decoding: nine, as: UTF8.self)) ?? 0
            rest = rest.dropFirst(1 + digits.count)
        }
        guard let offset = offset(rest) else { return nil }
        let days = CivilDate(year: Int(year), month: Int(month), day: Int(day)).daysSince1970
        let seconds = Int64(days) * secondsPerDay + hour * 3_600 + minute * 60 + second - offset
        let (whole, overflows) = seconds.multipliedReportingOverflow(by: 1_000_000_000)
        let (sum, overflowsAgain) = whole.addingReportingOverflow(fraction)
        return overflows || overflowsAgain ? nil : sum
    }

    /// Seconds of `Z` or `+01:00`.
    private static func offset(_ text: ArraySlice<UInt8>) -> Int64? {
        if text.elementsEqual("Z".utf8) { return 0 }
        let text = Array(text)
        guard text.count == 6, text[3] == UInt8(ascii: ":"), let sign = [43: 1, 45: -1][Int(text[0])],
            let hours = Int64(String(decoding: text[1...2], as: UTF8.self)),
            let minutes = Int64(String(decoding: text[4...5], as: UTF8.self))
        else { return nil }
        return Int64(sign) * (hours * 3_600 + minutes * 60)
    }

    private static func padded(_ number: Int, _ count: Int) -> String {
        let digits = String(number)
        return String(repeating: "0", count: max(0, count - digits.utf8.count)) + digits
    }
}
