// A moment and the zone that it is told in, as Go's time.Time: what `toDate` gives and `date` takes.
import GoCompat

package struct TemplateTime: Sendable {
    struct Zone: Equatable {
        static let utc = Zone(name: "UTC", seconds: 0)

        /// "" when only the distance from UTC is known.
        let name: String
        let seconds: Int
    }

    /// Some hundred million years: far enough from overflow for everything that is added.
    private static let bounds = -(1 << 52)...(1 << 52)

    /// Since 1970, in UTC.
    let seconds: Int
    let nanosecond: Int
    let zone: Zone

    /// Moments out of bounds become the nearest within.
    package init(seconds: Int, nanosecond: Int = 0) {
        self.init(seconds: seconds, nanosecond: nanosecond, zone: .utc)
    }

    init(seconds: Int, nanosecond: Int, zone: Zone) {
        self.seconds = min(max(seconds, Self.bounds.lowerBound), Self.bounds.upperBound)
        self.nanosecond = nanosecond
        self.zone = zone
    }

    /// What Go's time.Time is before it is set.
    static let zero = TemplateTime(seconds: CivilDate(year: 1, month: 1, day: 1).daysSince1970 * 86_400)

    func told(in zone: Zone) -> TemplateTime {
        TemplateTime(seconds: seconds, nanosecond: nanosecond, zone: zone)
    }

    func adding(nanoseconds: Int) -> TemplateTime {
        let whole = CivilDate.divided(nanoseconds, by: 1_000_000_000)
        let carry = CivilDate.divided(nanosecond + whole.remainder, by: 1_000_000_000)
        return TemplateTime(
            seconds: seconds + whole.quotient + carry.quotient, nanosecond: carry.remainder, zone: zone)
    }

    /// At most some 292 years either way, as Go's time.Sub.
    func nanoseconds(since other: TemplateTime) -> Int {
        Int(clamping: Int128(seconds - other.seconds) * 1_000_000_000 + Int128(nanosecond - other.nanosecond))
    }

    // MARK: In its zone

    var date: CivilDate {
        CivilDate(daysSince1970: CivilDate.divided(seconds + zone.seconds, by: 86_400).quotient)
    }

    var secondOfDay: Int {
        CivilDate.divided(seconds + zone.seconds, by: 86_400).remainder
    }

    var hour: Int { secondOfDay / 3600 }
    var minute: Int { secondOfDay / 60 % 60 }
    var second: Int { secondOfDay % 60 }
}
