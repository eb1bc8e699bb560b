// Tells apart the anchors of one digest, which werf 3 takes for one image (Publishing.md#anchors).
package import Digests

package struct AnchorIdentity: Hashable, Sendable {
    private static let imageLabel = "werf-anchor-image"
    private static let inputsLabel = "werf-anchor-inputs"

    private let image: String
    private let inputs: String

    /// - Parameter inputs: covers what werf's digest misses, and nothing that depends on the git history.
    package init(image: String, inputs: BlobDigest) {
        self.image = image
        self.inputs = inputs.hex
    }

    /// Returns the hash in the labels of an anchor.
    package static func inputs(in labels: [String: String]) -> String? { labels[inputsLabel] }

    package var labels: [String: StageLabel] { [Self.imageLabel: .text(image), Self.inputsLabel: .text(inputs)] }

    /// Whether the anchor with these labels is the same image built from other inputs. Those of other images don't count:
    /// two images with one digest would displace each other in every build.
    package func conflicts(with labels: [String: String]) -> Bool {
        labels[Self.imageLabel] == image && labels[Self.inputsLabel] != inputs
    }
}
