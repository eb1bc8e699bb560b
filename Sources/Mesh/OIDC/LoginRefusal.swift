// Why a token gets no certificate.

import HTTPClient

/// The text goes to the caller and to the log. It never has the token, nor the values that a rule expects.
package struct LoginRefusal: Error, Equatable, CustomStringConvertible {
    package let description: String
    /// The same token may succeed later, or on another node.
    package let isTransient: Bool

    package init(_ description: String, isTransient: Bool = false) {
        self.description = description
        self.isTransient = isTransient
    }

    /// A caller's text, short and without control characters.
    static func quoted(_ text: String) -> String { "`\(APIClient.shown(Array(text.utf8)))`" }
}
