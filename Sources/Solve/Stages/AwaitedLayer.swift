// The requests of one shard are sent together, so the node fills each stage's layer into the requests that follow it.

/// This is a placeholder for a layer that a request lacks, because an earlier stage of its shard produces it.
package struct AwaitedLayer: Hashable, Sendable {
    package let maker: StageIndex
    /// The source stage whose content lacks the layer, or nil for the request's parent.
    package let source: StageIndex?
    /// Layers of that content that lie below it; awaited ones don't count.
    package let below: Int
    /// The index of its history line among the content's changes, if it has one. The line says "empty layer" until the
    /// layer is filled in.
    package let line: Int?

    package init(maker: StageIndex, source: StageIndex?, below: Int, line: Int? = nil) {
        self.maker = maker
        self.source = source
        self.below = below
        self.line = line
    }
}

extension ExecRequest {
    /// Returns the request with the layers of `made` filled in. It still awaits the others.
    ///
    /// - Parameter made: the inner nil: the stage changed no file.
    package func filled(by made: [StageIndex: LayerID?]) -> ExecRequest {
        guard !awaited.isEmpty else { return self }
        var open: [AwaitedLayer] = []
        func fill(_ content: StageContent, _ source: StageIndex?) -> StageContent {
            var layers = content.layers
            var changes = content.changes
            // The number of layers inserted so far, by which later positions move up.
            var raised = 0
            for missing in awaited where missing.source == source {
                guard let layer = made[missing.maker] else {
                    let below = missing.below + raised
                    open.append(
                        AwaitedLayer(maker: missing.maker, source: source, below: below, line: missing.line))
                    continue
                }
                guard let layer else { continue }
                layers.insert(layer, at: min(missing.below + raised, layers.count))
                raised += 1
                if let line = missing.line, changes.indices.contains(line), case .history(let text, _) = changes[line] {
                    changes[line] = .history(createdBy: text, isEmptyLayer: false)
                }
            }
            return StageContent(root: content.root, layers: layers, changes: changes)
        }
        var order = self
        order.parent = fill(parent, nil)
        for (stage, content) in sources.sorted(by: { $0.key < $1.key }) { order.sources[stage] = fill(content, stage) }
        order.awaited = open
        for case let layer?? in layerOrigins.awaitedContexts.map({ made[$0] }) {
            order.layerOrigins.contexts.insert(layer.diffID)
        }
        return order
    }
}

/// A request needs a layer that no earlier stage of its shard has produced.
package struct UnmadeLayer: Error, CustomStringConvertible {
    let title: StageTitle

    /// Returns nil when the request awaits no layer.
    package init?(_ order: ExecRequest) {
        guard !order.awaited.isEmpty else { return nil }
        title = order.title
    }

    package var description: String { "\(title) depends on a stage that has not been built" }
}
