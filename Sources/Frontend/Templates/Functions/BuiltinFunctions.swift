// Collects the functions that every template may use: text/template's own, sprig's and werf's.

enum BuiltinFunctions {
    private static let hasStrictForm: Set<String> = [
        "append", "push", "prepend", "first", "rest", "last", "initial", "reverse", "compact", "uniq", "without", "has",
        "slice", "chunk",
    ]

    typealias Body = (TemplateCall) throws(FunctionFailure) -> TemplateValue

    static var all: [String: TemplateFunction] {
        var table: [String: TemplateFunction] = [:]
        for add in [
            ComparisonFunctions.addComparison, PrintingFunctions.addPrinting, TextFunctions.addText,
            TextFunctions.addWords, CaseFunctions.addCases, WrappingFunctions.addWrapping, ListFunctions.addLists,
            ListFunctions.addListParts, MapFunctions.addMaps, MapFunctions.addMerging, NumberFunctions.addNumbers,
            FloatFunctions.addFloats, ChoiceFunctions.addChoices, ChoiceFunctions.addKinds,
            EncodingFunctions.addEncodings, Checksums.addChecksums, ExpressionFunctions.addExpressions,
            PathFunctions.addPaths, URLFunctions.addURLs, VersionFunctions.addVersions, TimeFunctions.addTimes,
            TimeFunctions.addDurations, TimeFunctions.addClock, RandomFunctions.addRandom,
            PasswordFunctions.addPasswords, CertificateFunctions.addCertificates,
        ] { add(&table) }
        // They differ in how they fail, which ends a template either way.
        for name in table.keys where hasStrictForm.contains(name) {
            table["must" + name.prefix(1).uppercased() + name.dropFirst()] = table[name]
        }
        return table
    }
}

extension [String: TemplateFunction] {
    mutating func add(_ name: String, _ arguments: ClosedRange<Int>, _ body: @escaping BuiltinFunctions.Body) {
        self[name] = TemplateFunction(arguments: arguments, body: body)
    }

    mutating func add(_ name: String, _ arguments: Int, _ body: @escaping BuiltinFunctions.Body) {
        add(name, arguments...arguments, body)
    }

    mutating func add(_ name: String, atLeast arguments: Int, _ body: @escaping BuiltinFunctions.Body) {
        add(name, arguments...Int.max, body)
    }
}
