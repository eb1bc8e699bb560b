// Durations as Go reads and writes them, "1h15m0.5s"; in nanoseconds.

package enum GoDuration {
    package static let second = 1_000_000_000
    private static let units: [String: Int] = [
        "ns": 1, "us": 1000, "µs": 1000, "μs": 1000, "ms": 1_000_000, "s": second, "m": 60 * second, "h": 3600 * second,
    ]

    /// nil when the text is no duration, or one of more than 292 years.
    package static func read(_ text: String) -> Int? {
        var rest = Array(text.utf8)[...]
        let sign = rest.first
        if sign == UInt8(ascii: "-") || sign == UInt8(ascii: "+") { rest.removeFirst() }
        if rest.elementsEqual("0".utf8) { return 0 }
        guard !rest.isEmpty else { return nil }
        var total = 0
        while !rest.isEmpty {
            guard let part = takePart(&rest) else { return nil }
            let sum = total.addingReportingOverflow(part)
            guard !sum.overflow else { return nil }
            total = sum.partialValue
        }
        return sign == UInt8(ascii: "-") ? -total : total
    }

    /// "1.5h"
    private static func takePart(_ rest: inout ArraySlice<UInt8>) -> Int? {
        let whole = takeDigits(&rest)
        var fraction = ""
        if rest.first == UInt8(ascii: ".") {
            rest.removeFirst()
            fraction = takeDigits(&rest)
        }
        guard !whole.isEmpty || !fraction.isEmpty else { return nil }
        let name = rest.prefix { $0 != UInt8(ascii: ".") && !isDigit($0) }
        rest.removeFirst(name.count)
        guard let unit = units[String(decoding: name, as: UTF8.self)], let count = whole.isEmpty ? 0 : Int(whole) else {
            return nil
        }
        let product = count.multipliedReportingOverflow(by: unit)
        let sum = product.partialValue.addingReportingOverflow(part(of: unit, fraction))
        return product.overflow || sum.overflow ? nil : sum.partialValue
    }

    /// The digits after a point as nanoseconds. Go takes them for one integer, without those that don't fit in it.
    private static func part(of unit: Int, _ digits: String) -> Int {
        var value = 0
        var scale = 1.0
        for digit in digits.utf8 where value <= (Int.max - 9) / 10 {
            value = value * 10 + Int(digit - UInt8(ascii: "0"))
            scale *= 10
        }
        return Int(Double(value) * (Double(unit) / scale))
    }

    private static func isDigit(_ byte: UInt8) -> Bool { (UInt8(ascii: "0")...UInt8(ascii: "9")).contains(byte) }

    private static func takeDigits(_ rest: inout ArraySlice<UInt8>) -> String {
        let digits = rest.prefix(while: isDigit)
        rest.removeFirst(digits.count)
        return String(decoding: digits, as: UTF8.self)
    }

    /// Go's `time.Duration.String`. werf hashes this text, so it is part of stage digests.
    package static func text(_ nanoseconds: Int) -> String {
        let size = Int128(nanoseconds.magnitude)
        let sign = nanoseconds < 0 ? "-" : ""
        if size == 0 { return "0s" }
        if size < 1000 { return sign + "\(size)ns" }
        if size < 1_000_000 { return sign + decimal(size, places: 3) + "µs" }
        if size < 1_000_000_000 { return sign + decimal(size, places: 6) + "ms" }
        let seconds = size / 1_000_000_000
        let hours = seconds >= 3600 ? "\(seconds / 3600)h" : ""
        let minutes = seconds >= 60 ? "\(seconds / 60 % 60)m" : ""
        return sign + hours + minutes + decimal(size % 60_000_000_000, places: 9) + "s"
    }

    /// 1500 with three places is 1.5.
    private static func decimal(_ value: Int128, places: Int) -> String {
        let digits = String(value)
        let padded = String(repeating: "0", count: max(places + 1 - digits.utf8.count, 0)) + digits
        let fraction = padded.suffix(places)
        let zeros = fraction.reversed().prefix { $0 == "0" }.count
        return padded.dropLast(places) + (zeros == places ? "" : "." + fraction.dropLast(zeros))
    }
}
