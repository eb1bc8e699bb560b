// What begins and ends an action; the lexer relies on each being two bytes.

package enum TemplateDelimiters: Sendable {
    case braces
    /// Of the `deploy` section, whose text has already passed through the templates of werf.yaml.
    case brackets

    var open: StaticString { self == .braces ? "{{" : "[[" }
    var close: StaticString { self == .braces ? "}}" : "]]" }
}
