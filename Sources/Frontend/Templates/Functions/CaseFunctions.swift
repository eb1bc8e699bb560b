// Defines the template functions that change the case of text, such as `upper`, `title` and `snakecase`.

enum CaseFunctions {
    static func addCases(_ table: inout [String: TemplateFunction]) {
        func add(_ name: String, _ change: @escaping (String) -> String) {
            table.add(name, 1) { (call) throws(FunctionFailure) in try call.made(change(try call.string(0))) }
        }
        add("lower") { $0.mappingScalars(\.goLower) }
        add("upper") { $0.mappingScalars(\.goUpper) }
        add("title", titled)
        add("untitle") { text in
            changingWords(of: text) { scalar, isFirst in isFirst ? scalar.goLower : scalar }
        }
        add("initials") { text in
            changingWords(of: text) { scalar, isFirst in isFirst && !scalar.isGoSpace ? scalar : nil }
        }
        add("swapcase") { text in changingWords(of: text, swapped) }
        add("camelcase", CaseJoining.camel)
        addJoined("snakecase", by: "_", &table)
        addJoined("kebabcase", by: "-", &table)
    }

    private static func addJoined(
        _ name: String, by connector: Unicode.Scalar, _ table: inout [String: TemplateFunction]
    ) {
        table.add(name, 1) { (call) throws(FunctionFailure) in
            let text = try call.string(0)
            // There may be as many words as bytes, and a word takes 40.
            try call.budget.spend(steps: text.utf8.count)
            return try call.made(CaseJoining.join(text, by: connector))
        }
    }

    /// Go's notion of a word: letters, digits and underscores continue it; other signs of ASCII, and spaces, end it.
    private static func titled(_ text: String) -> String {
        var afterSeparator = true
        return text.mappingScalars { scalar in
            let isWord = scalar.properties.isAlphabetic || scalar == "_" || scalar.properties.numericType != nil
            defer { afterSeparator = !isWord && (scalar.isASCII || scalar.isGoSpace) }
            return afterSeparator ? scalar.goTitle : scalar
        }
    }

    /// Words between spaces, as goutils has them; what `change` gives nil for is left out. goutils takes bytes for
    /// characters in `initials` and garbles what is not ASCII; here characters stay whole.
    private static func changingWords(
        of text: String, _ change: (_ scalar: Unicode.Scalar, _ isFirst: Bool) -> Unicode.Scalar?
    ) -> String {
        var view = String.UnicodeScalarView()
        var afterSpace = true
        for scalar in text.unicodeScalars {
            if let changed = change(scalar, afterSpace) { view.append(changed) }
            afterSpace = scalar.isGoSpace
        }
        return String(view)
    }

    private static func swapped(_ scalar: Unicode.Scalar, _ isFirst: Bool) -> Unicode.Scalar {
        switch scalar.properties.generalCategory {
        case .uppercaseLetter, .titlecaseLetter: scalar.goLower
        case .lowercaseLetter: isFirst ? scalar.goTitle : scalar.goUpper
        default: scalar
        }
    }
}
