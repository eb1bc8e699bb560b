// Sizes, times and dates as werf prints them (Output.md#console).
import GoCompat

package enum ReadableNumber {
    private static let units = ["KiB", "MiB", "GiB", "TiB", "PiB", "EiB"]

    /// `512 B`, `5.3 MiB`: binary units, one decimal.
    package static func bytes(_ count: Int64) -> String {
        let magnitude = count.magnitude
        let sign = count < 0 ? "-" : ""
        guard magnitude >= 1024 else { return "\(sign)\(magnitude) B" }
        var divisor: UInt64 = 1024
        var unit = 0
        while magnitude / divisor >= 1024, unit + 1 < units.count {
            divisor *= 1024
            unit += 1
        }
        let tenths = magnitude / divisor * 10 + ((magnitude % divisor) * 10 + divisor / 2) / divisor
        return "\(sign)\(tenths / 10).\(tenths % 10) \(units[unit])"
    }

    /// `12.34`; a time before the start counts as the start.
    package static func seconds(_ duration: Duration) -> String {
        let hundredths = ticks(duration, attosecondsPerTick: 10_000_000_000_000_000)
        let fraction = hundredths % 100
        return "\(hundredths / 100).\(fraction < 10 ? "0" : "")\(fraction)"
    }

    /// `12.3`, for what is redrawn many times a second.
    static func tenths(_ duration: Duration) -> String {
        let tenths = ticks(duration, attosecondsPerTick: 100_000_000_000_000_000)
        return "\(tenths / 10).\(tenths % 10)"
    }

    private static func ticks(_ duration: Duration, attosecondsPerTick: Int64) -> Int64 {
        let (seconds, attoseconds) = max(duration, .zero).components
        let ticksPerSecond = 1_000_000_000_000_000_000 / attosecondsPerTick
        let (whole, overflow) = seconds.multipliedReportingOverflow(by: ticksPerSecond)
        return overflow ? Int64.max / 2 : whole + (attoseconds + attosecondsPerTick / 2) / attosecondsPerTick
    }

    /// `2026-01-02 03:04:05.25 +0000 UTC` of unix nanoseconds, as Go prints a time: no fraction when it is zero.
    package static func date(unixNanoseconds: Int64) -> String {
        let (second, nanosecond) = CivilDate.divided(Int(unixNanoseconds), by: 1_000_000_000)
        let (day, secondOfDay) = CivilDate.divided(second, by: 86_400)
        let date = CivilDate(daysSince1970: day)
        var text: [UInt8] = []
        text.reserveCapacity(40)
        func add(_ value: Int, digits: Int, then separator: Unicode.Scalar) {
            let start = text.count
            text += repeatElement(0, count: digits)
            var rest = value
            for place in (start..<text.count).reversed() {
                text[place] = UInt8(ascii: "0") + UInt8(rest % 10)
                rest /= 10
            }
            text.append(UInt8(ascii: separator))
        }
        // 64 bits of nanoseconds reach from 1677 to 2262.
        add(date.year, digits: 4, then: "-")
        add(date.month, digits: 2, then: "-")
        add(date.day, digits: 2, then: " ")
        add(secondOfDay / 3600, digits: 2, then: ":")
        add(secondOfDay / 60 % 60, digits: 2, then: ":")
        add(secondOfDay % 60, digits: 2, then: nanosecond > 0 ? "." : " ")
        if nanosecond > 0 {
            var fraction = nanosecond
            var digits = 9
            while fraction % 10 == 0 {
                fraction = fraction / 10
                digits = digits - 1
            }
            add(fraction, digits: digits, then: " ")
        }
        text += "+0000 UTC".utf8
        return String(decoding: text, as: UTF8.self)
    }
}
