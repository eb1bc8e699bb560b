// JSON as Go's encoding/json writes it with a tab as indent: werf's report files, to the byte.
import GoCompat

indirect enum GoJSON {
    case object([(key: String, value: GoJSON)])
    case array([GoJSON])
    case text(String)
    case number(Int64)
    case seconds(Duration)
    case bool(Bool)

    func write(to output: inout String, indent: String = "") {
        switch self {
        case .object(let members):
            let items = members.map { member in
                { (output: inout String, indent: String) in
                    Self.write(member.key, to: &output)
                    output += ": "
                    member.value.write(to: &output, indent: indent)
                }
            }
            Self.write(items, between: ("{", "}"), to: &output, indent: indent)
        case .array(let values):
            let items = values.map { value in
                { (output: inout String, indent: String) in value.write(to: &output, indent: indent) }
            }
            Self.write(items, between: ("[", "]"), to: &output, indent: indent)
        case .text(let text): Self.write(text, to: &output)
        case .number(let number): output += String(number)
        case .seconds(let duration): output += String((duration / .microseconds(1)).rounded() / 1e6)
        case .bool(let flag): output += flag ? "true" : "false"
        }
    }

    private static func write(
        _ items: [(inout String, String) -> Void], between brackets: (String, String), to output: inout String,
        indent: String
    ) {
        output += brackets.0
        for (number, item) in items.enumerated() {
            output += (number == 0 ? "\n" : ",\n") + indent + "\t"
            item(&output, indent + "\t")
        }
        output += (items.isEmpty ? "" : "\n" + indent) + brackets.1
    }

    static func write(_ text: String, to output: inout String) { output += GoJSONString.quoted(text) }
}
