// Parses JSON that anybody can send.

import FoundationEssentials
import Kubernetes

/// Decoding costs time for each value and, steeply, for each level above it, so both are counted first.
enum BoundedJSON {
    static let depthMax = 8
    static let valuesMax = 1_000

    static func parse(_ bytes: [UInt8]) -> AnyJSON? {
        isWithinLimits(bytes) ? try? JSONDecoder().decode(AnyJSON.self, from: Data(bytes)) : nil
    }

    private static func isWithinLimits(_ bytes: [UInt8]) -> Bool {
        var depth = 0
        var values = 0
        var isInString = false
        var isEscaped = false
        for byte in bytes {
            switch Unicode.Scalar(byte) {
            // JSONDecoder would take it for UTF-16, in which this loop can't tell strings.
            case "\0": return false
            case _ where isEscaped: isEscaped = false
            case "\"": isInString.toggle()
            case let other where isInString: isEscaped = other == "\\"
            case "[", "{":
                depth = depth + 1
                values = values + 1
            case "]", "}": depth -= 1
            case ",": values += 1
            default: break
            }
            if depth > depthMax || values > valuesMax { return false }
        }
        return true
    }
}
