// The words of a name, as snakecase and kebabcase tell them apart: the rules of huandu/xstrings 1.4, which sprig calls.

struct CaseWord {
    enum Kind {
        case connector
        case punctuation
        /// Begins with a capital letter.
        case capital
        case letters
        case number
        /// Symbols, and letters of Chinese.
        case other
    }

    let kind: Kind
    let scalars: ArraySlice<Unicode.Scalar>

    static func split(_ text: [Unicode.Scalar]) -> [CaseWord] {
        var words: [CaseWord] = []
        var start = 0
        while start < text.count {
            let kind = kind(of: text[start])
            let end = kind == .capital ? endOfCapital(text, start) : endOfRun(kind, text, start)
            words.append(CaseWord(kind: kind, scalars: text[start..<end]))
            start = end
        }
        return words
    }

    private static func endOfRun(_ wanted: Kind, _ text: [Unicode.Scalar], _ start: Int) -> Int {
        let rest = text[(start + 1)...]
        // A hyphen connects, and is punctuation too: it continues either.
        let end = rest.firstIndex { wanted == .punctuation ? !isPunctuation($0) : kind(of: $0) != wanted }
        return end ?? text.count
    }

    /// "Server", or "HTTP" of "HTTPServer": the last of several capitals belongs to the small letters after it.
    private static func endOfCapital(_ text: [Unicode.Scalar], _ start: Int) -> Int {
        let capitals = endOfRun(.capital, text, start)
        guard capitals < text.count, kind(of: text[capitals]) == .letters else { return capitals }
        return capitals == start + 1 ? endOfRun(.letters, text, start) : capitals - 1
    }

    private static func kind(of scalar: Unicode.Scalar) -> Kind {
        if isConnector(scalar) { return .connector }
        if isPunctuation(scalar) { return .punctuation }
        switch scalar.properties.generalCategory {
        case .uppercaseLetter: return .capital
        case .lowercaseLetter, .titlecaseLetter, .modifierLetter, .otherLetter:
            return isChinese(scalar) ? .other : .letters
        case .decimalNumber, .letterNumber, .otherNumber: return .number
        default: return .other
        }
    }

    static func isConnector(_ scalar: Unicode.Scalar) -> Bool {
        scalar == "-" || scalar == "_" || scalar.isGoSpace
    }

    private static func isPunctuation(_ scalar: Unicode.Scalar) -> Bool {
        switch scalar.properties.generalCategory {
        case .connectorPunctuation, .dashPunctuation, .openPunctuation, .closePunctuation, .initialPunctuation,
            .finalPunctuation, .otherPunctuation:
            true
        default: false
        }
    }

    private static func isChinese(_ scalar: Unicode.Scalar) -> Bool {
        switch scalar.value {
        case 0x3400...0x4D85, 0x4E00...0x9FCC, 0x20000...0x2B81D: true
        default: false
        }
    }
}
