// Defines sprig's functions for random strings, numbers and UUIDs, and its choice of a host's address.
import GoCompat

enum RandomFunctions {
    /// What a DNS query costs: a loop of them must reach the step limit soon.
    private static let lookupSteps = 20_000

    static func addRandom(_ table: inout [String: TemplateFunction]) {
        let digits = Array<UInt8>(0x30...0x39)
        let letters = Array<UInt8>(0x41...0x5A) + Array<UInt8>(0x61...0x7A)
        for (name, alphabet) in [
            ("randAlpha", letters), ("randAlphaNum", letters + digits), ("randNumeric", digits),
            ("randAscii", Array<UInt8>(0x20...0x7E)),
        ] {
            table.add(name, 1) { (call) throws(FunctionFailure) in
                let count = try call.int(0)
                guard count > 0 else { return .string("") }
                try call.budget.spend(steps: count)
                let host = try call.varyingHost()
                let bytes = (0..<count).map { _ in alphabet[Int(host.random(below: UInt(alphabet.count)))] }
                return try call.made(String(decoding: bytes, as: UTF8.self))
            }
        }
        table.add("randBytes", 1) { (call) throws(FunctionFailure) in
            let count = try call.int(0)
            guard count >= 0 else { throw FunctionFailure("the number of bytes must not be negative.") }
            try call.budget.spend(steps: count)
            return try call.made(count == 0 ? "" : Base64.encode(try call.varyingHost().randomBytes(count)))
        }
        table.add("randInt", 2) { (call) throws(FunctionFailure) in
            let low = try call.int(0)
            let high = try call.int(1)
            guard low < high else { throw FunctionFailure("the minimum \(low) must be less than the maximum \(high).") }
            let offset = try call.varyingHost().random(below: UInt(bitPattern: high &- low))
            return .int(low &+ Int(bitPattern: offset))
        }
        table.add("shuffle", 1) { (call) throws(FunctionFailure) in
            var scalars = Array(try call.string(0).unicodeScalars)
            try call.budget.spend(steps: scalars.count)
            var generator = HostGenerator(host: try call.varyingHost())
            scalars.shuffle(using: &generator)
            return try call.made(String(String.UnicodeScalarView(scalars)))
        }
        table.add("uuidv4", 0) { (call) throws(FunctionFailure) in
            try call.made(uuid(try call.varyingHost().randomBytes(16)))
        }
        table.add("getHostByName", 1) { (call) throws(FunctionFailure) in
            let name = try call.string(0)
            let host = try call.varyingHost()
            try call.budget.spend(steps: lookupSteps)
            let addresses = try host.addresses(of: name)
            guard !addresses.isEmpty else { throw FunctionFailure("\(GoQuote.quote(name)) has no address.") }
            return .string(addresses[Int(host.random(below: UInt(addresses.count)))])
        }
    }

    /// RFC 9562, section 5.4.
    private static func uuid(_ random: [UInt8]) -> String {
        var bytes = random
        bytes[6] = bytes[6] & 0x0F | 0x40
        bytes[8] = bytes[8] & 0x3F | 0x80
        let pairs = bytes.map { ($0 < 16 ? "0" : "") + String($0, radix: 16) }
        return [0..<4, 4..<6, 6..<8, 8..<10, 10..<16].map { pairs[$0].joined() }.joined(separator: "-")
    }
}
