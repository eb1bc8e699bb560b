// Makes an image's history agree with its layers: Quay, Artifactory and Buildah reject an image where they differ.

extension ImageConfig {
    /// Afterwards as many entries have a layer as there are layers. As in BuildKit, missing entries are appended, and those
    /// beyond the last layer are marked as empty.
    package mutating func alignHistory() {
        var missing = diffIDs.count
        for index in history.indices where !history[index].isEmptyLayer {
            if missing > 0 { missing -= 1 } else { history[index].isEmptyLayer = true }
        }
        history += repeatElement(HistoryEntry(created: created), count: missing)
    }
}
