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
        let dependsOn: Edges?
    }

    struct Edges: Encodable, Sendable, Equatable {
        var from: String?
        /// One for each import from an image of the project, so with repetitions.
        var `import`: [String]?
        var dependencies: [String]?
    }

    private let images: [ProjectImage]

    package init(_ project: Project, selection: ImageSelection) {
        images = selection.chosen.compactMap(project.image)
    }

    package var nodes: [Node] { images.map { Node(image: $0.name, dependsOn: Set($0.needs).sorted()) } }

    package var werfNodes: [WerfNode] {
        images.map { image in
            let edges = Self.edges(of: image)
            return WerfNode(image: image.name.isEmpty ? nil : image.name, dependsOn: edges == Edges() ? nil : edges)
        }
    }

    private static func edges(of image: ProjectImage) -> Edges {
        var edges = Edges()
        if let stapel = image.stapel {
            if case .image(let name) = stapel.base { edges.from = name }
            let sources = stapel.imports.compactMap { if case .image(let name) = $0.source { name } else { nil } }
            if !sources.isEmpty { edges.import = sources }
        }
        var seen: Set<String> = []
        let names = (image.stapel?.dependencies.map(\.image) ?? image.needs).filter { seen.insert($0).inserted }
        if !names.isEmpty { edges.dependencies = names }
        return edges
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
        return werfNodes.flatMap { node -> [String] in
            var lines = node.image.map { ["image: " + YAMLWriter.scalar($0)] } ?? []
            if let edges = node.dependsOn {
                lines.append("dependsOn:")
                if let from = edges.from { lines.append("  from: " + YAMLWriter.scalar(from)) }
                for case (let key, let names?) in [("import", edges.import), ("dependencies", edges.dependencies)] {
                    lines += ["  \(key):"] + names.map { "  - " + YAMLWriter.scalar($0) }
                }
            }
            return ["- " + (lines.first ?? "{}")] + lines.dropFirst().map { "  " + $0 }
        }
    }
}
