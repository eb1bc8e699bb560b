// Defines the general error of publishing and exporting.

/// Something could not be published or written. The description is a message for the user.
package struct PublishingError: Error, Sendable, CustomStringConvertible {
    package let description: String

    package init(_ description: String) { self.description = description }
}
