// A COPY of one directory of a context that writes only what differs from an earlier layer (Storage.md#changed-files).

import BlobStore
import Digests
import GoCompat
import Layers
import Linux
import Stages
import SystemPackage

/// The changed entries and the directories above them go through the ordinary copy. That gives the same layer as long as
/// no entry's result depends on another entry, and no link leads the copy elsewhere, as in a copy without an overlay.
struct DeltaCopy {
    private let layers: LayerFolder
    private let bases: CopyBases
    private let base: CopyBases.Base?
    private let source: [UInt8]
    private let destination: [UInt8]

    /// Nil for any other copy.
    init?(_ work: CopyWork, of order: StageOrder, from manifest: ContextManifest, _ scope: StepScope, in store: Store)
        throws
    {
        guard order.mayReuseFiles, work.groupedOrder == [.pattern], work.inlineFiles.isEmpty, !work.keepsParents,
            (try? IgnorePatterns(flags: work.excludes))?.hasExceptions == false,
            let pattern = try? SourcePattern(work.patterns[0]), pattern.wildcards.isEmpty
        else { return nil }
        let source = Array(pattern.base.joined(separator: "/").utf8)
        guard manifest.entries.contains(where: { $0.kind == .directory && $0.path == source }),
            let origins = order.contentOrigins, let key = try order.key(by: origins, files: { _ in "" })
        else { return nil }
        (layers, self.source, destination) = (store.layers, source, Array(work.destination.utf8))
        bases = CopyBases(of: scope.key(of: key), copying: manifest, in: store)
        base = try bases.find()
    }

    /// Nil when the whole context is to be copied.
    var changedEntries: [Int]? { base?.difference.written }

    /// Takes what was copied into the store, unless the layer is empty.
    func adopt(_ place: StagePlace) throws -> LayerSummary {
        let made: LayerSummary
        if let base {
            for path in base.difference.removed where source.isEmpty || GoPath.isStrictlyInside(path, base: source) {
                try remove(destination + [GoPath.slash] + path.dropFirst(source.count), of: base.files, in: place.upper)
            }
            made = try DeltaLayers(of: layers).adopt(place.path, over: base.diffID)
        } else {
            made = try LayerWriter(times: .kept) { try Task.checkCancellation() }.summarize(place.upper)
            if !made.isEmpty { try layers.adopt(place.path, made) }
        }
        bases.note(made.diffID, byteCount: made.byteCount)
        return made
    }

    private func remove(_ path: [UInt8], of base: FilePath, in upper: FilePath) throws {
        var names = path.split(separator: GoPath.slash).map(Array.init)
        let name = names.removeLast()
        var (below, parent) = (try Directory(base), try Directory(upper))
        // The base lacks what `--exclude` left out.
        for next in names {
            guard try below.status(of: next) != nil else { return }
            (below, parent) = (try below.child(next), try parent.child(next))
        }
        guard try below.status(of: name) != nil else { return }
        let modified = try parent.status().modified
        try parent.makeWhiteout(name)
        try parent.file().setModified(modified)
    }
}
