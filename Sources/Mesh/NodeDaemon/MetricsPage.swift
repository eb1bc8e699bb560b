// Numbers as Prometheus reads them.

/// The text format of Prometheus, 0.0.4: a head for each name, and a line for each set of labels.
package struct MetricsPage {
    private var names: [String] = []
    private var heads: [String: String] = [:]
    private var rows: [String: [String]] = [:]

    package init() {}

    package mutating func gauge(_ name: String, _ help: String, _ value: Double, _ labels: [String: String] = [:]) {
        add(name, help, "gauge", value, labels)
    }

    package mutating func counter(_ name: String, _ help: String, _ value: Double, _ labels: [String: String] = [:]) {
        add(name, help, "counter", value, labels)
    }

    /// - Parameter counts: the bounds in their order, the last infinite, and how many are above the one before and not above
    ///   this one.
    package mutating func histogram(_ name: String, _ help: String, counts: [(bound: Double, count: Int)], sum: Double)
    {
        head(name, help, "histogram")
        var all = 0
        for (bound, count) in counts {
            all += count
            row(name, name + "_bucket", Double(all), ["le": bound.isInfinite ? "+Inf" : Self.text(bound)])
        }
        row(name, name + "_sum", sum, [:])
        row(name, name + "_count", Double(all), [:])
    }

    private mutating func add(
        _ name: String, _ help: String, _ type: String, _ value: Double, _ labels: [String: String]
    ) {
        head(name, help, type)
        row(name, name, value, labels)
    }

    private mutating func head(_ name: String, _ help: String, _ type: String) {
        guard heads[name] == nil else { return }
        names.append(name)
        heads[name] = "# HELP \(name) \(help)\n# TYPE \(name) \(type)\n"
    }

    private mutating func row(_ name: String, _ full: String, _ value: Double, _ labels: [String: String]) {
        let inner = labels.sorted { $0.key < $1.key }.map { "\($0)=\"\(Self.escaped($1))\"" }.joined(separator: ",")
        rows[name, default: []].append(full + (inner.isEmpty ? "" : "{\(inner)}") + " " + Self.text(value) + "\n")
    }

    private static func text(_ value: Double) -> String {
        value == value.rounded() && abs(value) < 1e15 ? "\(Int64(value))" : "\(value)"
    }

    private static func escaped(_ text: String) -> String {
        text.flatMap { character -> String in
            switch character {
            case "\\": "\\\\"
            case "\"": "\\\""
            case "\n": "\\n"
            default: String(character)
            }
        }.reduce(into: "") { $0.append($1) }
    }

    package var text: String { names.map { (heads[$0] ?? "") + (rows[$0] ?? []).joined() }.joined() }
}
