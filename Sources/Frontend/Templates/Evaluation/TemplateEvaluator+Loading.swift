// Loads the values of a lazy map, such as the files of a glob, when a template can tell them from placeholders.

/// A lazy map gets into another collection only as the argument of a function, which loads it: none is ever nested.
extension TemplateEvaluator {
    func loadArguments(_ arguments: [TemplateValue], of function: String, _ offset: Int) throws(TemplateError) {
        for index in arguments.indices {
            guard case .map(let map) = arguments[index], map.loader != nil else { continue }
            if ["len", "hasKey", "keys", "empty", "not"].contains(function) { continue }
            if ["index", "get"].contains(function), index == 0, arguments.count > 1,
                case .string(let key) = arguments[1]
            {
                try load(key, of: map, offset)
            } else {
                try loadAll(arguments[index], offset)
            }
        }
    }

    func load(_ key: String, of map: TemplateMap, _ offset: Int) throws(TemplateError) {
        do { try map.load(key) } catch { throw fail(offset, error.problem) }
    }

    func loadAll(_ value: TemplateValue, _ offset: Int) throws(TemplateError) {
        guard case .map(let map) = value else { return }
        do { try map.loadAll() } catch { throw fail(offset, error.problem) }
    }

    /// False only if the body of a `range` names neither the dot nor the variable of the value.
    func usesValues(_ range: TemplatePipeline, _ body: [TemplateNode]) throws(TemplateError) -> Bool {
        var search = VariableSearch(name: range.variables.last)
        let isUsed = range.assigns || search.finds(in: body)
        try spend(search.steps, range.offset)
        return isUsed
    }
}

/// Looks for the dot and for one variable, whatever they stand for where they are found.
private struct VariableSearch {
    let name: String?
    var steps = 0

    mutating func finds(in nodes: [TemplateNode]) -> Bool {
        steps += nodes.count
        return nodes.contains { node in
            switch node.kind {
            case .action(let pipeline), .call(_, let pipeline?): finds(in: pipeline)
            case .branch(let branch):
                branch.arms.contains { finds(in: $0.pipeline) || finds(in: $0.body) } || finds(in: branch.otherwise)
            case .text, .call, .leave, .next: false
            }
        }
    }

    private mutating func finds(in pipeline: TemplatePipeline) -> Bool {
        pipeline.commands.lazy.flatMap(\.operands).contains { operand in
            steps += 1
            return switch operand.base {
            case .dot: true
            case .variable(let variable): variable == name
            case .pipeline(let inner): finds(in: inner)
            case .constant, .function: false
            }
        }
    }
}
