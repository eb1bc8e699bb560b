// Text → a time, as a layout says. What the layout does not name is the beginning of the year 0, in UTC.
import GoCompat

struct TimeReader {
    private struct Mismatch: Error {}

    private var rest: ArraySlice<UInt8>
    private var year = 0
    private var month: Int?
    private var day: Int?
    private var yearDay: Int?
    private var hour = 0
    private var minute = 0
    private var second = 0
    private var nanosecond = 0
    private var isAfternoon: Bool?
    private var zoneName: String?
    private var zoneSeconds: Int?
    /// What a name such as GMT+3 says. As in Go it moves no moment: the hour is taken to be UTC's.
    private var namedSeconds = 0

    /// nil when the text does not fit.
    static func read(_ text: String, _ layout: TimeLayout) -> TemplateTime? {
        var reader = TimeReader(Array(text.utf8)[...])
        return try? reader.read(layout)
    }

    private init(_ text: ArraySlice<UInt8>) {
        rest = text
    }

    private mutating func read(_ layout: TimeLayout) throws(Mismatch) -> TemplateTime {
        var isAfterSpace = false
        for (index, part) in layout.parts.enumerated() {
            switch part {
            case .text(let byte):
                try skip(byte, isAfterSpace: isAfterSpace)
                isAfterSpace = byte == UInt8(ascii: " ")
                continue
            case .field(let field):
                try read(field)
                // A fraction may follow the seconds without being in the layout.
                if field == .second || field == .paddedSecond, !Self.nextIsFraction(layout.parts[(index + 1)...]) {
                    readFraction()
                }
            case .fraction(_, let digits, let isTrimmed):
                if isTrimmed {
                    readFraction()
                } else {
                    guard rest.dropFirst().prefix(while: TimeLayout.isDigit).count >= digits else { throw Mismatch() }
                    readFraction(digits)
                }
            }
            isAfterSpace = false
        }
        guard rest.isEmpty else { throw Mismatch() }
        return try time()
    }

    private static func nextIsFraction(_ parts: ArraySlice<TimeLayout.Part>) -> Bool {
        for part in parts {
            switch part {
            case .text: continue
            case .field: return false
            case .fraction: return true
            }
        }
        return false
    }

    /// Spaces of the layout stand for any number of spaces, and for none at the end of the text.
    private mutating func skip(_ byte: UInt8, isAfterSpace: Bool) throws(Mismatch) {
        let space = UInt8(ascii: " ")
        guard byte == space else {
            guard rest.popFirst() == byte else { throw Mismatch() }
            return
        }
        guard isAfterSpace || rest.isEmpty || rest.first == space else { throw Mismatch() }
        rest = rest.drop { $0 == space }
    }

    // MARK: Fields

    private mutating func read(_ field: TimeLayout.Field) throws(Mismatch) {
        switch field {
        case .year: year = try number(4...4, in: 0...9999)
        case .shortYear:
            let short = try number(2...2, in: 0...99)
            year = short + (short >= 69 ? 1900 : 2000)
        case .monthName: month = try name(TimeLayout.months) + 1
        case .shortMonthName: month = try name(TimeLayout.months.map { String($0.prefix(3)) }) + 1
        case .month: month = try number(1...2, in: 1...12)
        case .paddedMonth: month = try number(2...2, in: 1...12)
        case .weekdayName: _ = try name(TimeLayout.weekdays)
        case .shortWeekdayName: _ = try name(TimeLayout.weekdays.map { String($0.prefix(3)) })
        case .day: day = try number(1...2, in: 1...31)
        case .spacedDay:
            skipSpaces(1)
            day = try number(1...2, in: 1...31)
        case .paddedDay: day = try number(2...2, in: 1...31)
        case .spacedYearDay:
            skipSpaces(2)
            yearDay = try number(1...3, in: 1...366)
        case .paddedYearDay: yearDay = try number(3...3, in: 1...366)
        case .hour: hour = try number(1...2, in: 0...23)
        case .hour12: hour = try number(1...2, in: 0...12)
        case .paddedHour12: hour = try number(2...2, in: 0...12)
        case .minute: minute = try number(1...2, in: 0...59)
        case .paddedMinute: minute = try number(2...2, in: 0...59)
        case .second: second = try number(1...2, in: 0...59)
        case .paddedSecond: second = try number(2...2, in: 0...59)
        case .capitalHalf: isAfternoon = try readHalf("AM", "PM")
        case .half: isAfternoon = try readHalf("am", "pm")
        case .zoneName: try readZoneName()
        default: try readDistance(field)
        }
    }

    private mutating func number(
        _ widths: ClosedRange<Int>, in allowed: ClosedRange<Int>
    ) throws(Mismatch) -> Int {
        let digits = rest.prefix(widths.upperBound).prefix(while: TimeLayout.isDigit)
        guard digits.count >= widths.lowerBound else { throw Mismatch() }
        rest.removeFirst(digits.count)
        let value = digits.reduce(0) { $0 * 10 + Int($1 - UInt8(ascii: "0")) }
        guard allowed.contains(value) else { throw Mismatch() }
        return value
    }

    /// The place of the name in the list; capitals or not.
    private mutating func name(_ names: [String]) throws(Mismatch) -> Int {
        for (index, name) in names.enumerated() {
            let text = String(decoding: rest.prefix(name.utf8.count), as: UTF8.self)
            guard text.mappingScalars(\.goLower) == name.mappingScalars(\.goLower) else { continue }
            rest.removeFirst(name.utf8.count)
            return index
        }
        throw Mismatch()
    }

    private mutating func readHalf(_ morning: String, _ afternoon: String) throws(Mismatch) -> Bool {
        let isAfternoon = rest.starts(with: afternoon.utf8)
        guard isAfternoon || rest.starts(with: morning.utf8) else { throw Mismatch() }
        rest.removeFirst(2)
        return isAfternoon
    }

    private mutating func skipSpaces(_ most: Int) {
        rest.removeFirst(rest.prefix(most).prefix { $0 == UInt8(ascii: " ") }.count)
    }

    /// A point or comma with digits, if there is one; digits after the ninth say nothing.
    private mutating func readFraction(_ count: Int = .max) {
        guard let mark = rest.first, ".,".utf8.contains(mark) else { return }
        let digits = rest.dropFirst().prefix(while: TimeLayout.isDigit).prefix(count)
        guard !digits.isEmpty else { return }
        rest.removeFirst(digits.count + 1)
        let known = digits.prefix(9).map { Int($0 - UInt8(ascii: "0")) }
        nanosecond = (0..<9).reduce(0) { $0 * 10 + ($1 < known.count ? known[$1] : 0) }
    }

    // MARK: Zones

    private mutating func readDistance(_ field: TimeLayout.Field) throws(Mismatch) {
        let form = field.rawValue.utf8
        if form.first == UInt8(ascii: "Z"), rest.first == UInt8(ascii: "Z") {
            rest.removeFirst()
            zoneSeconds = 0
            return
        }
        let sign = rest.popFirst()
        guard sign == UInt8(ascii: "+") || sign == UInt8(ascii: "-") else { throw Mismatch() }
        var seconds = 0
        for (index, unit) in [3600, 60, 1].prefix(form.count(where: TimeLayout.isDigit) / 2).enumerated() {
            if index > 0, form.contains(UInt8(ascii: ":")), rest.popFirst() != UInt8(ascii: ":") { throw Mismatch() }
            // As Go does, for those who write 24 hours or 60 minutes.
            seconds += unit * (try number(2...2, in: 0...(index == 0 ? 24 : 60)))
        }
        zoneSeconds = sign == UInt8(ascii: "-") ? -seconds : seconds
    }

    /// Three capitals, four or five that end in T, some that are known, or GMT and hours.
    private mutating func readZoneName() throws(Mismatch) {
        let known = ["UTC", "WITA", "ChST", "MeST"].first { rest.starts(with: $0.utf8) }
        let capitals = rest.prefix(6).prefix { (UInt8(ascii: "A")...UInt8(ascii: "Z")).contains($0) }
        let isWhole = capitals.count == 3 || (4...5).contains(capitals.count) && capitals.last == UInt8(ascii: "T")
        guard known != nil || isWhole else { throw Mismatch() }
        var name = known.map { rest.prefix($0.utf8.count) } ?? capitals
        if name.elementsEqual("GMT".utf8), let sign = rest.dropFirst(3).first, "+-".utf8.contains(sign) {
            let digits = rest.dropFirst(4).prefix(while: TimeLayout.isDigit).prefix(3)
            if let hours = Int(String(decoding: digits, as: UTF8.self)), hours <= 23 {
                name = rest.prefix(4 + digits.count)
                namedSeconds = (sign == UInt8(ascii: "-") ? -hours : hours) * 3600
            }
        }
        rest.removeFirst(name.count)
        zoneName = String(decoding: name, as: UTF8.self)
    }

    // MARK: The time

    private func time() throws(Mismatch) -> TemplateTime {
        var date = CivilDate(year: year, month: month ?? 1, day: day ?? 1)
        if let yearDay {
            date = CivilDate(daysSince1970: CivilDate(year: year, month: 1, day: yearDay).daysSince1970)
            guard date.year == year, month ?? date.month == date.month, day ?? date.day == date.day else {
                throw Mismatch()
            }
        }
        guard date.exists else { throw Mismatch() }
        var hour = hour
        if let isAfternoon { hour = hour % 12 + (isAfternoon ? 12 : 0) }
        let seconds = ((date.daysSince1970 * 24 + hour) * 60 + minute) * 60 + second
        let distance = zoneSeconds ?? namedSeconds
        let isUTC = distance == 0 && (zoneName ?? "UTC") == "UTC"
        let zone = isUTC ? .utc : TemplateTime.Zone(name: zoneName ?? "", seconds: distance)
        return TemplateTime(seconds: seconds - (zoneSeconds ?? 0), nanosecond: nanosecond, zone: zone)
    }
}
