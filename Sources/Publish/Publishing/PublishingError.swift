// Why nothing was published, or written out, in words for people.

package struct PublishingError: Error, Sendable, CustomStringConvertible {
    package let description: String

    package init(_ description: String) { self.description = description }
}
