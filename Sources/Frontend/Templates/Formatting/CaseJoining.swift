// Words → snake_case, kebab-case and CamelCase, with the places that huandu/xstrings 1.4 gives to numbers.

struct CaseJoining {
    private let words: [CaseWord]
    private let connector: Unicode.Scalar
    private var index = 0
    private var result = String.UnicodeScalarView()

    /// "HTTP20xOK" → "http_20x_ok"
    static func join(_ text: String, by connector: Unicode.Scalar) -> String {
        var joining = CaseJoining(words: CaseWord.split(Array(text.unicodeScalars)), connector: connector)
        joining.run()
        return String(joining.result)
    }

    private init(words: [CaseWord], connector: Unicode.Scalar) {
        self.words = words
        self.connector = connector
    }

    private mutating func run() {
        while index < words.count - 1 {
            let kind = words[index].kind
            write()
            switch kind {
            case .connector, .punctuation: break
            case .number: writeTail()
            case .capital, .letters, .other: continueWord()
            }
        }
        if index < words.count { write() }
    }

    /// A number belongs to the word before it, unless small letters follow it.
    private mutating func continueWord() {
        guard words[index].kind == .number else { return separate() }
        guard index < words.count - 1 else { return }
        if words[index + 1].kind == .letters {
            result.append(connector)
            writeTail()
        } else {
            write()
            separate()
        }
    }

    private mutating func writeTail() {
        while index < words.count, words[index].kind == .letters || words[index].kind == .number { write() }
        separate()
    }

    private mutating func separate() {
        guard index < words.count else { return }
        let kind = words[index].kind
        if kind != .connector, kind != .punctuation { result.append(connector) }
    }

    private mutating func write() {
        let word = words[index]
        index += 1
        switch word.kind {
        case .connector: result.append(contentsOf: word.scalars.map { _ in connector })
        case .capital: result.append(contentsOf: word.scalars.map(\.goLower))
        default: result.append(contentsOf: word.scalars)
        }
    }

    /// "http_server" → "HttpServer". Connectors stay at both ends; between words the last one of each run goes.
    static func camel(_ text: String) -> String {
        let scalars = Array(text.unicodeScalars)
        guard let last = scalars.last else { return "" }
        // A text of connectors alone gets one more, as there.
        guard let first = scalars.firstIndex(where: { !CaseWord.isConnector($0) }) else { return text + String(last) }
        var result = String.UnicodeScalarView(scalars[..<first])
        result.append(scalars[first].goUpper)
        for index in scalars.indices.dropFirst(first + 1) {
            let scalar = scalars[index]
            if !CaseWord.isConnector(scalar) {
                result.append(CaseWord.isConnector(scalars[index - 1]) ? scalar.goUpper : scalar)
            } else if index == scalars.count - 1 || CaseWord.isConnector(scalars[index + 1]) {
                result.append(scalar)
            }
        }
        return String(result)
    }
}
