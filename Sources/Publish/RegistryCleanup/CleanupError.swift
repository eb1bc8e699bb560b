// Why a cleanup did not start, or did not finish.

package struct CleanupError: Error, CustomStringConvertible {
    package let description: String
    /// A request got no response, and may still take effect.
    var isUnanswered = false

    package init(_ description: String) { self.description = description }

    init(unanswered description: String) { (self.description, isUnanswered) = (description, true) }
}
