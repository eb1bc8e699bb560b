// An image of a registry as a Dockerfile asks for it.
package import Images

package struct BaseName: Hashable, Sendable, ExpressibleByStringLiteral {
    package let name: String
    /// Of `FROM --platform`; nil for the platform of the image that is built.
    package let platform: Platform?

    package init(_ name: String, platform: Platform? = nil) {
        self.name = name
        self.platform = platform
    }

    package init(stringLiteral name: String) { self.init(name) }
}
