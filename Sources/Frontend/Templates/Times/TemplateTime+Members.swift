// The members of a time that templates may name: those of Go's time.Time whose values are of the types here.
import GoCompat

extension TemplateTime: TemplateObject {
    // No Month and Weekday: in Go they print as names and count as numbers. `.Format` gives either.
    package var members: [String] {
        [
            "AddDate", "After", "Before", "Day", "Equal", "Format", "Hour", "IsZero", "Minute", "Nanosecond", "Second",
            "String", "UTC", "Unix", "UnixMicro", "UnixMilli", "UnixNano", "Year", "YearDay",
        ]
    }

    package var typeName: String { "time.Time" }
    package var text: String? { TimeLayout("2006-01-02 15:04:05.999999999 -0700 MST").write(self) }

    /// RFC 3339, which has years of four digits alone.
    package var documentText: String? {
        guard (0...9999).contains(date.year) else { return nil }
        return TimeLayout("2006-01-02T15:04:05.999999999Z07:00").write(self)
    }

    package func call(_ member: String, _ arguments: [TemplateValue]) throws(FunctionFailure) -> TemplateValue? {
        switch member {
        case "AddDate": return .object(try moved(arguments))
        case "After": return .bool(try order(arguments) > 0)
        case "Before": return .bool(try order(arguments) < 0)
        case "Equal": return .bool(try order(arguments) == 0)
        case "Format":
            guard arguments.count == 1, case .string(let layout) = arguments[0] else {
                throw FunctionFailure("a layout is expected, such as \"2006-01-02\".")
            }
            return .string(TimeLayout(layout).write(self))
        default:
            guard let value = field(member) else { return nil }
            guard arguments.isEmpty else { throw FunctionFailure("a time's `.\(member)` takes no arguments.") }
            return value
        }
    }

    private func field(_ name: String) -> TemplateValue? {
        switch name {
        case "Day": .int(date.day)
        case "Hour": .int(hour)
        case "IsZero": .bool(seconds == Self.zero.seconds && nanosecond == 0)
        case "Minute": .int(minute)
        case "Nanosecond": .int(nanosecond)
        case "Second": .int(second)
        case "String": .string(text ?? "")
        case "UTC": .object(told(in: .utc))
        case "Unix": .int(seconds)
        case "UnixMicro": .int(seconds &* 1_000_000 &+ nanosecond / 1000)
        case "UnixMilli": .int(seconds &* 1000 &+ nanosecond / 1_000_000)
        case "UnixNano": .int(seconds &* 1_000_000_000 &+ nanosecond)
        case "Year": .int(date.year)
        case "YearDay": .int(date.dayOfYear)
        default: nil
        }
    }

    /// Below, at or above zero, as this moment is before, at or after the other.
    private func order(_ arguments: [TemplateValue]) throws(FunctionFailure) -> Int {
        guard arguments.count == 1, case .object(let object) = arguments[0], let other = object as? TemplateTime else {
            throw FunctionFailure("the argument must be a time, as returned by `toDate`.")
        }
        return seconds == other.seconds ? nanosecond - other.nanosecond : seconds - other.seconds
    }

    /// Days that a month does not have go on into the next: a month after January 31 is March 3, or 2.
    private func moved(_ arguments: [TemplateValue]) throws(FunctionFailure) -> TemplateTime {
        guard arguments.count == 3, case .int(let years) = arguments[0], case .int(let months) = arguments[1],
            case .int(let days) = arguments[2], [years, months, days].allSatisfy({ $0.magnitude <= 1_000_000_000 })
        else { throw FunctionFailure("years, months and days are expected, each at most one billion.") }
        let date = date
        let month = CivilDate.divided(date.month - 1 + months, by: 12)
        let moved = CivilDate(
            year: date.year + years + month.quotient, month: month.remainder + 1, day: date.day + days)
        return TemplateTime(
            seconds: moved.daysSince1970 * 86_400 + secondOfDay - zone.seconds, nanosecond: nanosecond, zone: zone)
    }
}
