// The labels in which werf passes mounts on to later stages and images, and what weft takes from them.
package import Projects
import Stages

package enum MountLabels {
    private static let temporaryName = "werf-mount-type-tmp-dir"
    private static let buildName = "werf-mount-type-build-dir"

    package static func labels(of mounts: [StapelMount]) -> [String: String] {
        Dictionary(grouping: mounts) { name(of: $0.source) }.mapValues { $0.map(\.to).joined(separator: ";") }
    }

    /// The image's own mounts, and those that `labels` of the stage below name at other places.
    ///
    /// Whoever made a base can write its labels, so they give a directory of the host only where this project's
    /// configuration does too. Any other `build_dir` is a temporary directory, and any other `fromPath` is ignored.
    ///
    /// - Parameter declared: the mounts of the project's images that the image is built on.
    package static func mounts(own: [StapelMount], declared: [StapelMount], labels: [String: String]) -> [StapelMount] {
        func targets(_ name: String) -> [String] { labels[name]?.split(separator: ";").map(String.init) ?? [] }
        let inherited = declared.filter { targets(name(of: $0.source)).contains($0.to) }
        let others = (targets(temporaryName) + targets(buildName)).map { PathText.absolute($0, from: "/") }
            .filter { $0 != "/" && !$0.utf8.contains(0) && !($0 + "/").hasPrefix("/.werf/") }
        var seen: Set<String> = []
        return (own + inherited + others.map { StapelMount(source: .temporaryDirectory, to: $0) })
            .filter { seen.insert($0.to).inserted }
    }

    private static func name(of source: StapelMount.Source) -> String {
        switch source {
        case .temporaryDirectory: temporaryName
        case .buildDirectory: buildName
        case .path(let path):
            "werf-mount-type-custom-dir-"
                + path.split(separator: "/", omittingEmptySubsequences: false).joined(separator: "--")
        }
    }
}
