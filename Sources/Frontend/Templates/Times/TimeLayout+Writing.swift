// A time → text, as a layout says.
import GoCompat

extension TimeLayout {
    func write(_ time: TemplateTime) -> String {
        var output: [UInt8] = []
        let date = time.date
        for part in parts {
            switch part {
            case .text(let byte): output.append(byte)
            case .field(let field): output += Self.text(field, time, date).utf8
            case .fraction(let mark, let digits, let isTrimmed):
                // A nanosecond is the ninth digit.
                var fraction = Array(Self.padded(time.nanosecond, to: 9).utf8)
                fraction += [UInt8](repeating: UInt8(ascii: "0"), count: max(digits - 9, 0))
                fraction.removeLast(fraction.count - digits)
                while isTrimmed, fraction.last == UInt8(ascii: "0") { fraction.removeLast() }
                if !fraction.isEmpty { output += [mark] + fraction }
            }
        }
        return String(decoding: output, as: UTF8.self)
    }

    private static func text(_ field: Field, _ time: TemplateTime, _ date: CivilDate) -> String {
        switch field {
        case .year: (date.year < 0 ? "-" : "") + padded(abs(date.year), to: 4)
        case .shortYear: padded(abs(date.year) % 100, to: 2)
        case .monthName: months[date.month - 1]
        case .shortMonthName: String(months[date.month - 1].prefix(3))
        case .month: String(date.month)
        case .paddedMonth: padded(date.month, to: 2)
        case .weekdayName: weekdays[date.weekday]
        case .shortWeekdayName: String(weekdays[date.weekday].prefix(3))
        case .day: String(date.day)
        case .spacedDay: padded(date.day, to: 2, with: " ")
        case .paddedDay: padded(date.day, to: 2)
        case .spacedYearDay: padded(date.dayOfYear, to: 3, with: " ")
        case .paddedYearDay: padded(date.dayOfYear, to: 3)
        case .hour: padded(time.hour, to: 2)
        case .hour12: String((time.hour + 11) % 12 + 1)
        case .paddedHour12: padded((time.hour + 11) % 12 + 1, to: 2)
        case .minute: String(time.minute)
        case .paddedMinute: padded(time.minute, to: 2)
        case .second: String(time.second)
        case .paddedSecond: padded(time.second, to: 2)
        case .capitalHalf: time.hour < 12 ? "AM" : "PM"
        case .half: time.hour < 12 ? "am" : "pm"
        case .zoneName: time.zone.name.isEmpty ? distance(time.zone.seconds, .zoneMinutes) : time.zone.name
        default: distance(time.zone.seconds, field)
        }
    }

    /// From UTC, with as many digits and colons as the field has.
    private static func distance(_ seconds: Int, _ field: Field) -> String {
        let form = field.rawValue.utf8
        if seconds == 0, form.first == UInt8(ascii: "Z") { return "Z" }
        let size = abs(seconds)
        let numbers = [size / 3600, size / 60 % 60, size % 60].prefix(form.count(where: isDigit) / 2)
        let separator = form.contains(UInt8(ascii: ":")) ? ":" : ""
        return (seconds < 0 ? "-" : "+") + numbers.map { padded($0, to: 2) }.joined(separator: separator)
    }

    private static func padded(_ number: Int, to width: Int, with padding: String = "0") -> String {
        let text = String(number)
        return String(repeating: padding, count: max(width - text.utf8.count, 0)) + text
    }
}
