// Defines the template functions that choose a value (`default`, `ternary`), reject one (`fail`, `required`) or tell
// its kind.

enum ChoiceFunctions {
    static func addChoices(_ table: inout [String: TemplateFunction]) {
        table.add("default", 1...2) { (call) in
            call.count == 2 && call.arguments[1].isTrue ? call.arguments[1] : call.arguments[0]
        }
        table.add("empty", 1) { (call) in .bool(!call.arguments[0].isTrue) }
        table.add("coalesce", atLeast: 0) { (call) in call.arguments.first(where: \.isTrue) ?? .none }
        table.add("all", atLeast: 0) { (call) in .bool(call.arguments.allSatisfy(\.isTrue)) }
        table.add("any", atLeast: 0) { (call) in .bool(call.arguments.contains(where: \.isTrue)) }
        table.add("ternary", 3) { (call) throws(FunctionFailure) in
            try call.bool(2) ? call.arguments[0] : call.arguments[1]
        }
        table.add("hello", 0) { (call) in .string("Hello!") }
        table.add("fail", 1) { (call) throws(FunctionFailure) in throw FunctionFailure(try call.string(0)) }
        table.add("required", 2) { (call) throws(FunctionFailure) in
            let message = try call.string(0)
            switch call.arguments[1] {
            case .none, .string(""): throw FunctionFailure(message)
            case let value: return value
            }
        }
    }

    static func addKinds(_ table: inout [String: TemplateFunction]) {
        table.add("toString", 1) { (call) throws(FunctionFailure) in try call.made(try call.text(0)) }
        table.add("kindOf", 1) { (call) in .string(call.arguments[0].kindName) }
        table.add("typeOf", 1) { (call) in .string(call.arguments[0].typeName) }
        table.add("kindIs", 2) { (call) throws(FunctionFailure) in
            .bool(try call.string(0) == call.arguments[1].kindName)
        }
        table.add("typeIs", 2) { (call) throws(FunctionFailure) in
            .bool(try call.string(0) == call.arguments[1].typeName)
        }
        table.add("typeIsLike", 2) { (call) throws(FunctionFailure) in
            let wanted = try call.string(0)
            let name = call.arguments[1].typeName
            return .bool(wanted == name || "*" + wanted == name)
        }
        table.add("deepEqual", 2) { (call) throws(FunctionFailure) in
            .bool(try ListFunctions.areDeeplyEqual(call.arguments[0], call.arguments[1], call.budget, depth: 0))
        }
    }
}
