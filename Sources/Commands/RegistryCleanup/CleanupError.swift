// Why a cleanup did not start, or did not finish.
import Images

package struct CleanupError: Error, CustomStringConvertible {
    package let description: String
    /// A request got no response, and may still take effect.
    var isUnanswered = false

    package init(_ description: String) { self.description = description }

    init(unanswered description: String) {
        self.description = description
        isUnanswered = true
    }

    init(unreadable tag: String, of repository: RepositoryName, _ reason: String) {
        description =
            "\(repository):\(tag) cannot be read, so what it needs is unknown: \(reason) Try again, or delete the tag."
    }
}
