// The last stages of one image's platforms, which its index lists (Platforms.md#the-index).
package import Digests

package struct IndexedStages: Hashable, Sendable {
    package struct Entry: Hashable, Sendable {
        package let platform: Platform
        package let stage: StageID

        package init(platform: Platform, stage: StageID) {
            self.platform = platform
            self.stage = stage
        }
    }

    /// In the order of the platforms' names.
    package let entries: [Entry]

    package init(_ entries: [Entry]) { self.entries = entries.sorted { $0.platform < $1.platform } }

    /// werf's tag of the index.
    package var id: StageID { StageID(indexOf: entries.map(\.stage.description)) }

    /// - Parameter manifests: one for each entry, in their order.
    package func index(of manifests: [Descriptor]) -> ManifestIndex {
        ManifestIndex(Array(zip(entries.map(\.platform), manifests)))
    }
}

/// What the tag of an index holds in a local repo: a line `stage ID PLATFORM` for each entry.
extension IndexedStages {
    package var stored: [UInt8] {
        Array(entries.map { "stage \($0.stage) \($0.platform)" }.joined(separator: "\n").utf8)
    }

    /// Nil for any other text, such as that of a stage's tag.
    package init?(stored bytes: [UInt8]) {
        guard bytes.starts(with: "stage ".utf8) else { return nil }
        var entries: [Entry] = []
        for line in String(decoding: bytes, as: UTF8.self).split(separator: "\n") {
            let words = line.split(separator: " ")
            guard words.count == 3, words[0] == "stage", let stage = StageID(tag: words[1]),
                let platform = try? Platform(String(words[2]))
            else { return nil }
            entries.append(Entry(platform: platform, stage: stage))
        }
        self.init(entries)
    }
}
