// The result of trying one registry or mirror from one host, for `weft doctor`.

package struct RegistryFinding: Hashable, Sendable {
    /// The parts of the path to a registry, in their order. The raw values are on the wire and in JSON.
    package enum Step: String, Sendable {
        case name, proxy, connection, tls, certificate, login, image
    }

    /// `host[:port]`
    package let host: String
    package let isMirror: Bool
    /// Nil if it answered.
    package let failedStep: Step?
    package let detail: String
    /// What to do about a failure.
    package let fix: String

    package init(host: String, isMirror: Bool, failedStep: Step?, detail: String, fix: String = "") {
        self.host = host
        self.isMirror = isMirror
        self.failedStep = failedStep
        self.detail = detail
        self.fix = fix
    }
}

/// A registry, or an image in it, whose path is tried.
package struct RegistryTarget: Sendable {
    /// Stands for a repository where only the registry is named, so that its mirrors are found.
    private static let anyPath = "/library/any"

    package let text: String
    package let reference: ImageReference
    package let namesImage: Bool

    /// Reads `HOST[:PORT]` or `HOST[:PORT]/REPOSITORY[:TAG]`.
    package init(_ text: String) throws(ImageError) {
        self.text = text
        namesImage = text.contains("/")
        // A host of one word would be taken for a namespace of Docker Hub.
        let port = namesImage || text == "localhost" || text.contains { ".:".contains($0) } ? "" : ":443"
        reference = try ImageReference(namesImage ? text : text + port + Self.anyPath)
    }
}
