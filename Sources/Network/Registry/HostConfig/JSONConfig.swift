// Reads JSON as Docker's CLI does, which JSONDecoder can't: the first value only, with repeated keys, or nothing at all.

struct JSONConfig {
    private var scanner: ConfigScanner

    private static let space = " \t\r\n"

    /// Null for an empty file.
    static func parse(_ bytes: [UInt8]) throws(ConfigError) -> ConfigValue {
        var reader = JSONConfig(scanner: ConfigScanner(bytes))
        reader.scanner.skip(space)
        return reader.scanner.isAtEnd ? .null : try reader.value(depth: 1)
    }

    private mutating func take(_ text: String) -> Bool {
        scanner.skip(Self.space)
        return scanner.take(text)
    }

    private mutating func value(depth: Int) throws(ConfigError) -> ConfigValue {
        try scanner.check(depth: depth)
        if take("\"") { return .string(try scanner.quoted()) }
        if take("null") { return .null }
        if take("{") { return .table(take("}") ? [] : try members(depth: depth)) }
        guard take("[") else { return try scanner.bareScalar() }
        if take("]") { return .array([]) }
        var items: [ConfigValue] = []
        repeat { items.append(try value(depth: depth + 1)) } while take(",")
        try scanner.expect("]")
        return .array(items)
    }

    private mutating func members(depth: Int) throws(ConfigError) -> [ConfigValue.Member] {
        var members: [ConfigValue.Member] = []
        repeat {
            guard take("\"") else { throw scanner.error("expected a key in double quotes") }
            let key = try scanner.quoted()
            guard take(":") else { throw scanner.error("expected \":\"") }
            members.append(ConfigValue.Member(key: key, value: try value(depth: depth + 1)))
        } while take(",")
        try scanner.expect("}")
        return members
    }
}
