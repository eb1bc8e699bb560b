// Images and their direct dependencies, in the two shapes that `config graph` prints.

package struct ImageGraph: Sendable {
    /// weft's shape: `dependsOn` is a sorted list.
    package struct Node: Encodable, Sendable {
        let image: String
        let dependsOn: [String]
    }

    /// werf's shape: `dependsOn` is a mapping from the kind of dependency to names, and what is empty is left out.
    package struct WerfNode: Encodable, Sendable {
        let image: String?
        let dependsOn: [String: [String]]?
    }

    private static let werfKey = "dependencies"

    private let images: [(name: String, dependencies: [String])]

    package init(_ project: Project, selection: ImageSelection) {
        images = selection.chosen.compactMap(project.image).map { image in
            var seen: Set<String> = []
            return (image.name, image.dependencies.map(\.image).filter { seen.insert($0).inserted })
        }
    }

    package var nodes: [Node] { images.map { Node(image: $0.name, dependsOn: $0.dependencies.sorted()) } }

    package var werfNodes: [WerfNode] {
        images.map { name, dependencies in
            WerfNode(
                image: name.isEmpty ? nil : name, dependsOn: dependencies.isEmpty ? nil : [Self.werfKey: dependencies])
        }
    }

    /// The lines of `nodes` as YAML.
    package var yaml: [String] {
        nodes.flatMap { node in
            ["- image: " + node.image] + (node.dependsOn.isEmpty ? [] : ["  dependsOn:"])
                + node.dependsOn.map { "  - " + $0 }
        }
    }

    /// The lines of `werfNodes` as YAML.
    package var werfYAML: [String] {
        guard !images.isEmpty else { return ["[]"] }
        return images.flatMap { name, dependencies -> [String] in
            var lines = name.isEmpty ? [] : ["image: " + YAMLWriter.scalar(name)]
            if !dependencies.isEmpty {
                lines += ["dependsOn:", "  \(Self.werfKey):"] + dependencies.map { "  - " + YAMLWriter.scalar($0) }
            }
            return ["- " + (lines.first ?? "{}")] + lines.dropFirst().map { "  " + $0 }
        }
    }
}
