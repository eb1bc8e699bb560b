// The encodings of varints and field keys, and what each rule of reading rejects.
import Testing
import Wire

@Suite struct `Wire format` {
    private static let rules: [VarintRule] = [.canonical, .padded, .truncating]
    private static let nine = [UInt8](repeating: 0xff, count: 9)

    private func read(_ bytes: [UInt8], _ rule: VarintRule) -> Result<UInt64, WireError> {
        var reader = ByteReader(bytes[...], varints: rule)
        return Result { () throws(WireError) in try reader.varint() }
    }

    @Test func `varints have the known encodings`() {
        let vectors: [(UInt64, [UInt8])] = [
            (0, [0]), (127, [0x7f]), (128, [0x80, 1]), (300, [0xac, 2]), (.max, Self.nine + [1]),
        ]
        for (value, expected) in vectors {
            var bytes: [UInt8] = []
            bytes.append(varint: value)
            #expect(bytes == expected)
        }
    }

    @Test func `varints of every length round-trip, and every prefix is truncated`() {
        for value in (0..<64).flatMap({ [UInt64(1) << $0 - 1, UInt64(1) << $0] }) {
            var bytes: [UInt8] = []
            bytes.append(varint: value)
            #expect(bytes.count == value.varintCount)
            for rule in Self.rules {
                #expect(read(bytes, rule) == .success(value))
                #expect(read(bytes.dropLast(), rule) == .failure(.truncated))
            }
        }
    }

    @Test func `rules differ in padding and overflow, and all reject eleven bytes`() {
        let malformed = Result<UInt64, WireError>.failure(.malformed)
        #expect(Self.rules.map { read([0x81, 0], $0) } == [malformed, .success(1), .success(1)])
        #expect(Self.rules.map { read(Self.nine + [3], $0) } == [malformed, malformed, .success(.max)])
        #expect(Self.rules.map { read(Self.nine + [0x81, 0], $0) } == [malformed, malformed, malformed])
    }

    @Test func `zigzag alternates the signs`() {
        let values: [Int64] = [0, -1, 1, -2, .max, .min]
        #expect(values.map(\.zigzag) == [0, 1, 2, 3, .max - 1, .max])
        #expect(values.map { Int64(zigzag: $0.zigzag) } == values)
    }

    @Test func `a nested reader stops at the end of its range`() throws {
        var outer = ByteReader([9, 2, 2, 7, 8].dropFirst(), varints: .canonical)
        let range = try outer.lengthPrefixed()
        #expect(outer[range] == [2, 7])
        var inner = outer.reader(of: range)
        #expect(throws: WireError.truncated) { try inner.lengthPrefixed() }
        #expect(throws: WireError.truncated) { try outer.range(count: .max) }
        #expect(try outer.byte() == 8)
        #expect(outer.isAtEnd)
    }

    @Test func `fields of each wire type are skipped, and other types are malformed`() throws {
        var bytes: [UInt8] = []
        let fields: [(WireType, [UInt8])] = [
            (.varint, [0x80, 1]), (.fixed64, Self.nine.dropLast()), (.lengthPrefixed, [1, 9]),
            (.fixed32, [1, 2, 3, 4]),
        ]
        for (type, value) in fields {
            bytes.append(key: 16, type)
            bytes += value
        }
        #expect(bytes.prefix(2) == [0x80, 1])
        var reader = ByteReader(bytes[...], varints: .canonical)
        for (type, _) in fields {
            #expect(try reader.key() == (16, type))
            try reader.skip(type)
        }
        #expect(reader.isAtEnd)
        for type: UInt8 in [3, 4, 6, 7] {
            var unknown = ByteReader([8 | type], varints: .truncating)
            #expect(throws: WireError.malformed) { try unknown.key() }
        }
    }
}
