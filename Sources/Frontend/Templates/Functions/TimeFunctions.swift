// Defines sprig's functions for times and durations.
import GoCompat

enum TimeFunctions {
    static func addTimes(_ table: inout [String: TemplateFunction]) {
        table.add("date", 2) { (call) throws(FunctionFailure) in
            try written(try call.string(0), try timeOrNow(call, 1), "Local", call)
        }
        for name in ["dateInZone", "date_in_zone"] {
            table.add(name, 3) { (call) throws(FunctionFailure) in
                try written(try call.string(0), try timeOrNow(call, 1), try call.string(2), call)
            }
        }
        table.add("htmlDate", 1) { (call) throws(FunctionFailure) in
            try written("2006-01-02", try timeOrNow(call, 0), "Local", call)
        }
        table.add("htmlDateInZone", 2) { (call) throws(FunctionFailure) in
            try written("2006-01-02", try timeOrNow(call, 0), try call.string(1), call)
        }
        table.add("unixEpoch", 1) { (call) throws(FunctionFailure) in .string(String(try time(call, 0).seconds)) }
        table.add("toDate", 2) { (call) throws(FunctionFailure) in .object(try read(call) ?? .zero) }
        table.add("mustToDate", 2) { (call) throws(FunctionFailure) in
            if let time = try read(call) { return .object(time) }
            throw FunctionFailure(
                "\(GoQuote.quote(try call.string(1))) does not match the layout \(GoQuote.quote(try call.string(0))).")
        }
        for (name, isStrict) in [
            ("dateModify", false), ("date_modify", false), ("mustDateModify", true), ("must_date_modify", true),
        ] {
            table.add(name, 2) { (call) throws(FunctionFailure) in
                let duration = try duration(call)
                let time = try time(call, 1)
                guard duration != nil || !isStrict else {
                    throw FunctionFailure("\(GoQuote.quote(try call.string(0))) is not a duration such as \"-1h30m\".")
                }
                return .object(time.adding(nanoseconds: duration ?? 0))
            }
        }
    }

    static func addClock(_ table: inout [String: TemplateFunction]) {
        table.add("now", 0) { (call) throws(FunctionFailure) in .object(try call.varyingHost().now) }
        table.add("ago", 1) { (call) throws(FunctionFailure) in
            let then = try timeOrNow(call, 0)
            let nanoseconds = try call.varyingHost().now.nanoseconds(since: then)
            // Halves round away from zero, and the ends of the range stay, as in Go.
            let (seconds, rest) = nanoseconds.quotientAndRemainder(dividingBy: GoDuration.second)
            let whole = (seconds + rest * 2 / GoDuration.second).multipliedReportingOverflow(by: GoDuration.second)
            return .string(GoDuration.text(whole.overflow ? (seconds < 0 ? .min : .max) : whole.partialValue))
        }
    }

    static func addDurations(_ table: inout [String: TemplateFunction]) {
        table.add("duration", 1) { (call) in
            switch call.arguments[0] {
            case .string(let text): .string(GoDuration.text((Int(text) ?? 0) &* GoDuration.second))
            case .int(let seconds): .string(GoDuration.text(seconds &* GoDuration.second))
            default: .string("0s")
            }
        }
        table.add("durationRound", 1) { (call) throws(FunctionFailure) in
            switch call.arguments[0] {
            case .string: return .string(rounded(try duration(call) ?? 0))
            case .int(let nanoseconds): return .string(rounded(nanoseconds))
            case .object(let object) where object is TemplateTime:
                return .string(rounded(try call.varyingHost().now.nanoseconds(since: try time(call, 0))))
            default: return .string("0s")
            }
        }
    }

    /// The first argument's. Its parts may be as short as two bytes, and each is looked up.
    private static func duration(_ call: TemplateCall) throws(FunctionFailure) -> Int? {
        let text = try call.string(0)
        try call.budget.spend(steps: text.utf8.count)
        return GoDuration.read(text)
    }

    /// In the largest unit of which there is more than one.
    private static func rounded(_ nanoseconds: Int) -> String {
        let seconds = nanoseconds.magnitude / UInt(GoDuration.second)
        let isWhole = nanoseconds % GoDuration.second == 0
        for (name, unit) in [("y", 31_536_000), ("mo", 2_592_000), ("d", 86_400), ("h", 3600), ("m", 60), ("s", 1)]
        where seconds > unit || seconds == unit && !isWhole {
            return "\(seconds / UInt(unit))\(name)"
        }
        return "0s"
    }

    private static func read(_ call: TemplateCall) throws(FunctionFailure) -> TemplateTime? {
        let layout = try call.string(0)
        let text = try call.string(1)
        try call.budget.spend(steps: layout.utf8.count + text.utf8.count)
        return TimeReader.read(text, TimeLayout(layout))
    }

    /// sprig takes the present for everything that is no time, even for the digits of one.
    private static func timeOrNow(_ call: TemplateCall, _ index: Int) throws(FunctionFailure) -> TemplateTime {
        do { return try time(call, index) } catch {
            guard call.access != nil else { throw error }
            let cause =
                "`\(call.name)` takes the current time for an argument of type \(call.arguments[index].typeName)"
            return try call.varyingHost(because: cause + " (`int64` converts seconds), so its result").now
        }
    }

    private static func time(_ call: TemplateCall, _ index: Int) throws(FunctionFailure) -> TemplateTime {
        switch call.arguments[index] {
        case .int(let seconds): return TemplateTime(seconds: seconds)
        case .object(let object):
            if let time = object as? TemplateTime { return time }
        default: break
        }
        throw FunctionFailure(
            "argument \(index + 1) must be a time or the seconds since 1970 (see `int64`), "
                + "not \(call.arguments[index].typeName).")
    }

    /// The host's zone is no part of a template: Local is UTC.
    private static func written(
        _ layout: String, _ time: TemplateTime, _ zone: String, _ call: TemplateCall
    ) throws(FunctionFailure) -> TemplateValue {
        let zones: [String: TemplateTime.Zone] = [
            "": .utc, "UTC": .utc, "Local": .utc, "Etc/UTC": .utc, "GMT": TemplateTime.Zone(name: "GMT", seconds: 0),
        ]
        guard let zone = zones[zone] else {
            throw FunctionFailure("the time zone \(GoQuote.quote(zone)) is not supported by this version: only UTC is.")
        }
        try call.budget.spend(steps: layout.utf8.count)
        return try call.made(TimeLayout(layout).write(time.told(in: zone)))
    }
}
