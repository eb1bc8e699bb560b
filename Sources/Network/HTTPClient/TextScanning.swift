// Finds and trims text in addresses, headers and settings without Foundation.

extension StringProtocol {
    /// The first place where `text` stands.
    package func range(ofFirst text: String) -> Range<Index>? {
        var start = startIndex
        while start < endIndex {
            if self[start...].hasPrefix(text) { return start..<index(start, offsetBy: text.count) }
            start = index(after: start)
        }
        return nil
    }
}

extension Substring {
    package func trimming(_ drops: (Character) -> Bool) -> String {
        var rest = drop(while: drops)
        while let last = rest.last, drops(last) { rest.removeLast() }
        return String(rest)
    }
}
