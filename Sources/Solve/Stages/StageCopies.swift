// The two results of a stage that was built again to verify it.
package import Scheduling

/// A stage that was made twice, from the same layers.
package struct StageCopies: Sendable {
    package struct Copy: Sendable {
        package let node: Scheduler.NodeID
        /// As people know it; empty for the coordinator's own process.
        package let nodeName: String
        /// Nil when no file changed.
        package let layer: LayerID?

        package init(node: Scheduler.NodeID, nodeName: String, layer: LayerID?) {
            self.node = node
            self.nodeName = nodeName
            self.layer = layer
        }
    }

    package let title: StageTitle
    package let first: Copy
    package let second: Copy

    package init(title: StageTitle, first: Copy, second: Copy) {
        self.title = title
        self.first = first
        self.second = second
    }
}
