// Go's way to say how a time is written: the moment Mon Jan 2 15:04:05 MST 2006, in the form that is wanted.

struct TimeLayout {
    /// Each as it stands in a layout.
    enum Field: String, CaseIterable {
        case year = "2006"
        case shortYear = "06"
        case monthName = "January"
        case shortMonthName = "Jan"
        case month = "1"
        case paddedMonth = "01"
        case weekdayName = "Monday"
        case shortWeekdayName = "Mon"
        case day = "2"
        case spacedDay = "_2"
        case paddedDay = "02"
        case spacedYearDay = "__2"
        case paddedYearDay = "002"
        case hour = "15"
        case hour12 = "3"
        case paddedHour12 = "03"
        case minute = "4"
        case paddedMinute = "04"
        case second = "5"
        case paddedSecond = "05"
        case capitalHalf = "PM"
        case half = "pm"
        case zoneName = "MST"
        case zoneHours = "-07"
        case zoneMinutes = "-0700"
        case zoneColonMinutes = "-07:00"
        case zoneSeconds = "-070000"
        case zoneColonSeconds = "-07:00:00"
        case isoHours = "Z07"
        case isoMinutes = "Z0700"
        case isoColonMinutes = "Z07:00"
        case isoSeconds = "Z070000"
        case isoColonSeconds = "Z07:00:00"

        static let longestFirst = allCases.map { ($0, Array($0.rawValue.utf8)) }.sorted { $0.1.count > $1.1.count }
    }

    enum Part {
        case text(UInt8)
        case field(Field)
        /// `.000` or `,000`; with nines instead, zeros at the end go.
        case fraction(mark: UInt8, digits: Int, isTrimmed: Bool)
    }

    static let months = [
        "January", "February", "March", "April", "May", "June", "July", "August", "September", "October", "November",
        "December",
    ]
    static let weekdays = ["Sunday", "Monday", "Tuesday", "Wednesday", "Thursday", "Friday", "Saturday"]

    private(set) var parts: [Part] = []

    init(_ text: String) {
        let layout = Array(text.utf8)
        var index = 0
        while index < layout.count {
            let rest = layout[index...]
            if let (fraction, length) = Self.fraction(rest) {
                parts.append(fraction)
                index += length
            } else if let (field, length) = Self.field(rest) {
                parts.append(.field(field))
                index += length
            } else {
                parts.append(.text(layout[index]))
                index += 1
            }
        }
    }

    private static func field(_ rest: ArraySlice<UInt8>) -> (Field, Int)? {
        // A sign before the year, and no day.
        if rest.starts(with: "_2006".utf8) { return nil }
        for (field, text) in Field.longestFirst where rest.starts(with: text) {
            let isName = field == .shortMonthName || field == .shortWeekdayName
            // "Monkey" and "Jane" are words.
            if isName, let next = rest.dropFirst(text.count).first, ("a"..."z").contains(Unicode.Scalar(next)) {
                return nil
            }
            return (field, text.count)
        }
        return nil
    }

    private static func fraction(_ rest: ArraySlice<UInt8>) -> (Part, Int)? {
        guard let mark = rest.first, ".,".utf8.contains(mark), let digit = rest.dropFirst().first,
            "09".utf8.contains(digit)
        else { return nil }
        let digits = rest.dropFirst().prefix { $0 == digit }.count
        if let next = rest.dropFirst(digits + 1).first, isDigit(next) { return nil }
        return (.fraction(mark: mark, digits: digits, isTrimmed: digit == UInt8(ascii: "9")), digits + 1)
    }

    static func isDigit(_ byte: UInt8) -> Bool {
        (UInt8(ascii: "0")...UInt8(ascii: "9")).contains(byte)
    }
}
