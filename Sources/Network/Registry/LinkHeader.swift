// The Link header (RFC 8288), with which registries name the next page of a list.
import HTTPClient

package enum LinkHeader {
    /// The target of the first link whose relations include `next`. Its angle brackets may be missing.
    package static func next(in headers: [String]) -> String? {
        for header in headers {
            var rest = Array(header.utf8)[...]
            while !rest.isEmpty {
                rest = rest.drop { " \t,".utf8.contains($0) }
                let isBracketed = rest.first == UInt8(ascii: "<")
                if isBracketed { rest = rest.dropFirst() }
                let target = rest.prefix { !(isBracketed ? ">" : ";,").utf8.contains($0) }
                rest = rest[target.endIndex...]
                if relations(&rest).contains("next") {
                    return String(decoding: target, as: UTF8.self)[...].trimming(\.isWhitespace)
                }
            }
        }
        return nil
    }

    /// Takes the parameters of one link, up to a comma outside quotes.
    private static func relations(_ rest: inout ArraySlice<UInt8>) -> [String] {
        var parameters: [[UInt8]] = [[]]
        var isQuoted = false
        while let byte = rest.popFirst(), isQuoted || byte != UInt8(ascii: ",") {
            switch byte {
            case UInt8(ascii: "\""): isQuoted.toggle()
            case UInt8(ascii: "\\") where isQuoted:
                parameters[parameters.count - 1] += rest.popFirst().map { [$0] } ?? []
            case UInt8(ascii: ";") where !isQuoted: parameters.append([])
            default: parameters[parameters.count - 1].append(byte)
            }
        }
        let split = parameters.map {
            String(decoding: $0, as: UTF8.self).lowercased().split(separator: "=", maxSplits: 1)
        }
        let relation = split.first { $0.count == 2 && $0[0].trimming(\.isWhitespace) == "rel" }
        return relation?[1].split(whereSeparator: \.isWhitespace).map(String.init) ?? []
    }
}
