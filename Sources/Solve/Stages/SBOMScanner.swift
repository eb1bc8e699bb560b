// An image that lists the packages of a build's result, by BuildKit's scanner protocol (its sbom-protocol.md).

package struct SBOMScanner: Equatable, Sendable {
    package static let defaultImage = "docker/buildkit-syft-scanner:stable-1"
    /// Where it writes its statements.
    package static let destination = "/run/out"

    package let image: String
    /// It gets each as the variable `BUILDKIT_SCAN_KEY`.
    package let parameters: [String: String]

    package init(image: String, parameters: [String: String]) {
        self.image = image
        self.parameters = parameters
    }
}
