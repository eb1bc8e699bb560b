// Reads the booleans of flags and environment variables.

package enum BooleanText {
    package struct Invalid: Error, CustomStringConvertible {
        package let description: String
    }

    /// Nil for a word that is no boolean, and for the empty one.
    package static func value(_ text: String) -> Bool? {
        switch text.lowercased() {
        case "1", "t", "true", "y", "yes", "on": true
        case "0", "f", "false", "n", "no", "off": false
        default: nil
        }
    }

    /// - Parameter name: of the flag or variable, for the error.
    package static func parse(_ text: String, of name: String) throws(Invalid) -> Bool {
        guard let value = value(text) else {
            throw Invalid(description: "\(name)=\(text) is not a boolean: write true or false")
        }
        return value
    }

    /// Nil where the variable or build argument is unset or empty.
    package static func setting(_ text: String?, of name: String) throws(Invalid) -> Bool? {
        guard let text, !text.isEmpty else { return nil }
        return try parse(text, of: name)
    }
}
