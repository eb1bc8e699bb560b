// A URL taken apart and joined as Go's net/url does it.

struct URLParts {
    var scheme = ""
    /// `name` or `name:password`, still encoded.
    var userInfo = ""
    var host = ""
    var path = ""
    /// Still encoded.
    var query = ""
    /// What follows the scheme when no slash does: `mailto:a@b`.
    var opaque = ""
    var fragment = ""

    init() {}

    init(_ text: String) throws(FunctionFailure) {
        let (front, fragment) = Self.cut(Array(text.utf8)[...], at: "#")
        guard front.allSatisfy({ $0 >= 0x20 && $0 != 0x7F }) else {
            throw FunctionFailure("a URL can't contain control characters.")
        }
        self.fragment = try PercentEncoding.decode(fragment ?? [])
        let (scheme, afterScheme) = try Self.takeScheme(front)
        self.scheme = scheme
        var (rest, query) = Self.cut(afterScheme, at: "?")
        self.query = String(decoding: query ?? [], as: UTF8.self)
        if rest.first != UInt8(ascii: "/") {
            if !scheme.isEmpty {
                opaque = String(decoding: rest, as: UTF8.self)
                return
            }
            guard !Self.cut(rest, at: "/").0.contains(UInt8(ascii: ":")) else {
                throw FunctionFailure("the first segment of a URL path can't contain a colon.")
            }
        }
        if rest.starts(with: "//".utf8), !scheme.isEmpty || !rest.starts(with: "///".utf8) {
            rest.removeFirst(2)
            let end = rest.firstIndex(of: UInt8(ascii: "/")) ?? rest.endIndex
            try readAuthority(rest[..<end])
            rest = rest[end...]
        }
        path = try PercentEncoding.decode(rest)
    }

    private static func cut(
        _ text: ArraySlice<UInt8>, at separator: Unicode.Scalar
    ) -> (ArraySlice<UInt8>, ArraySlice<UInt8>?) {
        guard let index = text.firstIndex(of: UInt8(ascii: separator)) else { return (text, nil) }
        return (text[..<index], text[(index + 1)...])
    }

    private static func takeScheme(
        _ text: ArraySlice<UInt8>
    ) throws(FunctionFailure) -> (String, ArraySlice<UInt8>) {
        for (offset, byte) in text.enumerated() {
            switch Unicode.Scalar(byte) {
            case "a"..."z", "A"..."Z": continue
            case "0"..."9", "+", "-", ".":
                guard offset > 0 else { return ("", text) }
            case ":":
                guard offset > 0 else { throw FunctionFailure("the scheme of the URL is missing.") }
                return (String(decoding: text.prefix(offset), as: UTF8.self).lowercased(), text.dropFirst(offset + 1))
            default: return ("", text)
            }
        }
        return ("", text)
    }

    // MARK: User and host

    private mutating func readAuthority(_ text: ArraySlice<UInt8>) throws(FunctionFailure) {
        var address = text
        if let at = text.lastIndex(of: UInt8(ascii: "@")) {
            userInfo = try Self.userInfo(text[..<at])
            address = text[(at + 1)...]
        }
        var port: ArraySlice<UInt8> = []
        if address.first == UInt8(ascii: "[") {
            guard let end = address.lastIndex(of: UInt8(ascii: "]")) else {
                throw FunctionFailure("a ] is missing in the host of the URL.")
            }
            port = address[(end + 1)...]
        } else if let colon = address.lastIndex(of: UInt8(ascii: ":")) {
            port = address[colon...]
        }
        guard Self.isPort(port) else { throw FunctionFailure("the port of the URL is not a number.") }
        guard address.allSatisfy({ $0 >= 0x80 || $0 == UInt8(ascii: "%") || PercentEncoding.host.contains($0) }) else {
            throw FunctionFailure("the host of the URL contains an invalid character.")
        }
        host = try PercentEncoding.decode(address)
    }

    /// Decoded and encoded again, so that only what must be is encoded.
    static func userInfo(_ text: ArraySlice<UInt8>) throws(FunctionFailure) -> String {
        let allowed = PercentEncoding.userInfo.union("!'()*:@%".utf8)
        guard text.allSatisfy(allowed.contains) else {
            throw FunctionFailure("the user of the URL has a character that must be encoded.")
        }
        let (name, password) = cut(text, at: ":")
        let encodedName = PercentEncoding.encode(try PercentEncoding.decode(name), keeping: PercentEncoding.userInfo)
        guard let password else { return encodedName }
        return encodedName + ":"
            + PercentEncoding.encode(try PercentEncoding.decode(password), keeping: PercentEncoding.userInfo)
    }

    /// Nothing, or a colon and digits.
    private static func isPort(_ text: some Collection<UInt8>) -> Bool {
        guard let first = text.first else { return true }
        return first == UInt8(ascii: ":")
            && text.dropFirst().allSatisfy { (UInt8(ascii: "0")...UInt8(ascii: "9")).contains($0) }
    }

    /// The host without its port, and without the brackets of an IPv6 address.
    var hostName: String {
        var name = Array(host.utf8)[...]
        if let colon = name.lastIndex(of: UInt8(ascii: ":")), Self.isPort(name[colon...]) { name = name[..<colon] }
        if name.first == UInt8(ascii: "["), name.last == UInt8(ascii: "]") { name = name.dropFirst().dropLast() }
        return String(decoding: name, as: UTF8.self)
    }

    // MARK: Joining

    var text: String {
        var text = scheme.isEmpty ? "" : scheme + ":"
        text += opaque.isEmpty ? authorityAndPath(isFirst: text.isEmpty) : opaque
        if !query.isEmpty { text += "?" + query }
        if !fragment.isEmpty { text += "#" + PercentEncoding.encode(fragment, keeping: PercentEncoding.fragment) }
        return text
    }

    private func authorityAndPath(isFirst: Bool) -> String {
        var text = ""
        let hasAuthority = !host.isEmpty || !userInfo.isEmpty
        if hasAuthority || !scheme.isEmpty && !path.isEmpty { text += "//" }
        if !userInfo.isEmpty { text += userInfo + "@" }
        text += PercentEncoding.encode(host, keeping: PercentEncoding.host)
        if !path.isEmpty, !path.hasBytePrefix("/"), !host.isEmpty { text += "/" }
        // Else what stands before the colon would be a scheme.
        if text.isEmpty, isFirst, path.parts(separatedBy: "/", limit: 2)[0].containsBytes(":") { text += "./" }
        return text + (path == "*" ? path : PercentEncoding.encode(path, keeping: PercentEncoding.path))
    }
}
