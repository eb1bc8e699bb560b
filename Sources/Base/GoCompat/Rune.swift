// Characters of bytes that may be anything: what is not UTF-8 counts as one character a byte, as in Go.

enum Rune {
    static func scalar(_ bytes: [UInt8], at index: Int) -> Unicode.Scalar { decoded(bytes, at: index).scalar }
    static func count(_ bytes: [UInt8], at index: Int) -> Int { decoded(bytes, at: index).count }

    static func scalars(_ bytes: [UInt8]) -> [Unicode.Scalar] {
        var scalars: [Unicode.Scalar] = []
        scalars.reserveCapacity(bytes.count)
        var index = 0
        while index < bytes.count {
            let (scalar, count) = decoded(bytes, at: index)
            scalars.append(scalar)
            index += count
        }
        return scalars
    }

    private static func decoded(_ bytes: [UInt8], at index: Int) -> (scalar: Unicode.Scalar, count: Int) {
        if bytes[index] < 0x80 { return (Unicode.Scalar(bytes[index]), 1) }
        var iterator = bytes[index..<min(index + 4, bytes.count)].makeIterator()
        var decoder = UTF8()
        if case .scalarValue(let scalar) = decoder.decode(&iterator) { return (scalar, UTF8.width(scalar)) }
        return ("\u{FFFD}", 1)
    }
}
