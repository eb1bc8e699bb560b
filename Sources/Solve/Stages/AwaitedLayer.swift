// Orders of one shard are written together: what each makes is filled into the next where it runs.

/// A layer that an order's contents miss, because an earlier stage of its shard makes it.
package struct AwaitedLayer: Hashable, Sendable {
    package let maker: StageIndex
    /// The stage whose content misses it, of those that the order reads; nil: what the order is built on.
    package let source: StageIndex?
    /// Layers of that content that lie below it; awaited ones don't count.
    package let below: Int
    /// Its line of the history among the content's changes, which says that there is no layer until there is one; nil
    /// without any.
    package let line: Int?

    package init(maker: StageIndex, source: StageIndex?, below: Int, line: Int? = nil) {
        self.maker = maker
        self.source = source
        self.below = below
        self.line = line
    }
}

extension ExecRequest {
    /// The order with what other stages of its shard made; it still awaits what is not in `made`.
    ///
    /// - Parameter made: the inner nil: the stage changed no file.
    package func filled(by made: [StageIndex: LayerID?]) -> ExecRequest {
        guard !awaited.isEmpty else { return self }
        var open: [AwaitedLayer] = []
        func fill(_ content: StageContent, _ source: StageIndex?) -> StageContent {
            var (layers, changes) = (content.layers, content.changes)
            // By so many more layers than before what comes next is higher up.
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
        return order
    }
}

/// An order stands on a layer that no stage before it in its shard made.
package struct UnmadeLayer: Error, CustomStringConvertible {
    let title: StageTitle

    /// Nil when the order awaits nothing any more.
    package init?(_ order: ExecRequest) {
        guard !order.awaited.isEmpty else { return nil }
        title = order.title
    }

    package var description: String { "\(title) depends on a stage that has not been built" }
}
