// The functions that every template may use: text/template's own, sprig's and werf's.

enum BuiltinFunctions {
    private static let hasStrictForm: Set<String> = [
        "append", "push", "prepend", "first", "rest", "last", "initial", "reverse", "compact", "uniq", "without", "has",
        "slice", "chunk",
    ]

    typealias Body = (TemplateCall) throws(FunctionFailure) -> TemplateValue

    static var all: [String: TemplateFunction] {
        var table: [String: TemplateFunction] = [:]
        for add in [
            addComparison, addPrinting, addText, addWords, addCases, addWrapping, addLists, addListParts, addMaps,
            addMerging, addNumbers, addFloats, addChoices, addKinds, addEncodings, addChecksums, addExpressions,
            addPaths, addURLs, addVersions, addTimes, addDurations, addClock, addRandom, addPasswords, addCertificates,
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
