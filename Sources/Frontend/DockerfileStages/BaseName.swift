// An image of a registry as a Dockerfile asks for it.
package import Images

package struct BaseName: Hashable, Sendable, ExpressibleByStringLiteral {
    package let name: String
    /// Of `FROM --platform`; nil for the platform of the image that is built.
    package let platform: Platform?
    /// The name is that of a build context which a linked target or an OCI layout gives, and no registry is asked.
    package let isLink: Bool

    package init(_ name: String, platform: Platform? = nil, isLink: Bool = false) {
        self.isLink = isLink
        self.name = name
        self.platform = platform
    }

    package init(stringLiteral name: String) { self.init(name) }
}
