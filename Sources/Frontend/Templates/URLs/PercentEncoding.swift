// `%20` and its kin in the parts of a URL, each of which leaves other signs as they are.

enum PercentEncoding {
    static let path = signs("$&+,/:;=@")
    static let userInfo = signs("$&+,;=")
    static let host = signs("!$&'()*+,;=:[]<>\"")
    static let fragment = signs("$&+,/:;=?@!()*")

    /// Letters, digits and `-_.~` stay everywhere.
    private static func signs(_ more: String) -> Set<UInt8> {
        let letters = UInt8(ascii: "a")...UInt8(ascii: "z")
        return Set(letters).union(letters.map { $0 - 32 }).union("0123456789-_.~".utf8).union(more.utf8)
    }

    static func encode(_ text: String, keeping kept: Set<UInt8>) -> String {
        var result: [UInt8] = []
        for byte in text.utf8 {
            if kept.contains(byte) {
                result.append(byte)
            } else {
                let hex = String(byte, radix: 16, uppercase: true)
                result += "%\(hex.utf8.count < 2 ? "0" : "")\(hex)".utf8
            }
        }
        return String(decoding: result, as: UTF8.self)
    }

    static func decode(_ text: ArraySlice<UInt8>) throws(FunctionFailure) -> String {
        var result: [UInt8] = []
        var rest = text
        while let byte = rest.popFirst() {
            guard byte == UInt8(ascii: "%") else {
                result.append(byte)
                continue
            }
            let digits = rest.prefix(2).compactMap { Character(Unicode.Scalar($0)).hexDigitValue }
            guard digits.count == 2 else {
                throw FunctionFailure("a % in a URL must be followed by two hexadecimal digits.")
            }
            result.append(UInt8(digits[0] << 4 | digits[1]))
            rest.removeFirst(2)
        }
        return String(decoding: result, as: UTF8.self)
    }
}
