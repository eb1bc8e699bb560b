// Shows the input files of a step with cache mounts with other times (MeshInternals.md#file-times).
import BlobStore
import Digests
import InputTimes
import Layers
import Linux
import Mirroring
import Sandbox
import Stages
import SystemPackage

/// `StepSources` holds the files that a step reads from its root and its bind mounts. A time can't be set in a layer
/// that other steps use, and must not reach the step's own. So a mirror in which many files need one is replaced by
/// another mirror. An overlay copies any other such files into a directory that is mounted above the rest.
struct StepSources {
    /// `Source` is the step's root or one of its bind mounts.
    private struct Source {
        /// Top first.
        let lower: [String]
        /// The index of the mount; nil for the root.
        let mount: Int?
        /// Gives a directory of `lower` with other times, by path, if that is possible without copying its files.
        let retime: (_ lower: String, [[UInt8]: FileTime]) throws -> String?
    }

    /// Fewer files are copied faster than a mirror is updated.
    private static let retimedMin = 64

    private(set) var tree = InputTree()
    /// The names of the layers that `LayerInputs` takes for toolchains.
    private(set) var toolchains: [String] = []
    /// The number of layers in the step's root.
    private(set) var layerCount = 0
    private var sources: [Source] = []
    private let place: StagePlace
    private let listings: LayerDigests
    /// A Stapel stage has written files to its own layer before its commands run.
    private let ownFiles: Set<[UInt8]>

    /// - Parameter paths: as `StepRecipe.paths`.
    init(root lower: [String], in place: StagePlace, of store: Store, paths: [String]) throws {
        self.place = place
        listings = LayerDigests(of: store.layers)
        let kept = LayerInputs.projects(around: paths.map(Self.path))
        let own = try LayerInputs(reading: Directory(place.upper), sources: kept, mayBeToolchain: false)
        ownFiles = Set(own.files.map(\.path))
        let below = try layers(lower, keeping: kept)
        tree.add([own] + below)
        layerCount = below.count
        sources = [Source(lower: lower, mount: nil, retime: place.retimed)]
    }

    /// - Parameter path: in the stage, without links.
    mutating func add(stage lower: [String], at path: [UInt8], as target: String, mount: Int) throws {
        let layers = try layers(lower, keeping: LayerInputs.isInstalled(path) ? [path] : [])
        tree.add(layers, at: path, as: Self.path(target))
        sources.append(Source(lower: lower, mount: mount, retime: place.retimed))
    }

    mutating func add(
        context: TreeManifest, in directory: String, at path: [UInt8], as target: String, mount: Int,
        retime: @escaping ([[UInt8]: FileTime]) throws -> String?
    ) {
        let files = context.entries.filter { !$0.path.isEmpty }.map { entry in
            InputFile(
                path: entry.path,
                kind: entry.kind == .directory ? .directory : entry.kind == .link ? .symbolicLink : .file,
                content: ShortHash.of(entry.content + Array("\(entry.kind.rawValue) \(entry.mode)".utf8)),
                modified: entry.modified)
        }
        tree.add([LayerInputs(files: files)], at: path, as: Self.path(target))
        sources.append(Source(lower: [directory], mount: mount) { try retime($1) })
    }

    /// Nil unless the entry is a regular file. One directory is open at a time, since a step may have hundreds of layers.
    func open(_ entry: InputTree.Entry) throws -> OpenFile? {
        for root in (entry.source == 0 ? [place.upper.string] : []) + sources[entry.source].lower {
            if let file = try EntryFinder(in: Directory(FilePath(root))).openFile(entry.pathInSource) { return file }
        }
        return nil
    }

    private static func path(_ text: String) -> [UInt8] {
        let relative = PathText.relative(text)
        return relative == "." ? [] : Array(relative.utf8)
    }

    private mutating func layers(_ lower: [String], keeping kept: [[UInt8]]) throws -> [LayerInputs] {
        let name = (["inputs"] + kept.map { String(decoding: $0, as: UTF8.self) }).joined(separator: "\n")
        var layers: [LayerInputs] = []
        for path in lower.map({ FilePath($0) }) {
            let inputs = try LayerInputs(
                encoded: listings.listing(name, of: path) {
                    try LayerInputs(reading: Directory(path), sources: kept).encoded
                })
            if inputs.isToolchain { toolchains.append(listings.name(ofLayerAt: path)) }
            layers.append(inputs)
        }
        return layers
    }

    // MARK: Times

    /// Gives the lower directories of the sources that had to change, by the index of their mount.
    func show(_ times: [FileTime]) async throws -> [Int?: [String]] {
        let changed = tree.entries.indices.filter { times[$0] != tree.entries[$0].file.modified }
        let own = TimeWriter(at: try Directory(place.upper))
        for index in changed where isOwn(index) { try own.set(times[index], of: tree.entries[index].pathInSource) }
        var lower: [Int?: [String]] = [:]
        for (number, indices) in Dictionary(grouping: changed.filter { !isOwn($0) }, by: { tree.entries[$0].source }) {
            var directories = sources[number].lower
            var rest = [Int]()
            // The first layer of the root is the step's own.
            for (depth, part) in Dictionary(grouping: indices, by: { tree.entries[$0].layer - (number == 0 ? 1 : 0) }) {
                let wanted = Dictionary(uniqueKeysWithValues: part.map { (tree.entries[$0].pathInSource, times[$0]) })
                if part.count >= Self.retimedMin, let mirror = try sources[number].retime(directories[depth], wanted) {
                    directories[depth] = mirror
                } else {
                    rest += part
                }
            }
            lower[sources[number].mount] =
                rest.isEmpty ? directories : try await layer(of: rest.sorted(), times, on: directories)
        }
        return lower
    }

    /// Called after the step. Inputs in its layer that it has not written to get their own times back. Besides a Stapel
    /// stage's files, those are what the overlay has copied up with the time that was shown: the directories above a
    /// change or a mount point, and files with a new mode, owner or link.
    func restoreTimes(after times: [FileTime]) throws {
        let own = TimeWriter(at: try Directory(place.upper))
        for (index, entry) in tree.entries.enumerated() where times[index] != entry.file.modified && entry.source == 0 {
            try own.set(entry.file.modified, of: entry.pathInSource, ifItIs: times[index])
        }
    }

    private func isOwn(_ index: Int) -> Bool {
        tree.entries[index].source == 0 && ownFiles.contains(tree.entries[index].pathInSource)
    }

    private func layer(of indices: [Int], _ times: [FileTime], on lower: [String]) async throws -> [String] {
        let upper = try place.makeFolder("times")
        let merged = try place.makeFolder("merged")
        let top = try Directory(FilePath(lower[0])).status()
        try Directory(upper).file().setMetadata(
            owner: top.owner, group: top.group, permissions: top.permissions, attributes: [])
        let overlay = Overlay(
            lower: lower, writable: Overlay.Writable(upper: upper.string, work: try place.makeFolder("work").string))
        try await withOverlay(overlay, at: merged.string) { merged in
            let writer = TimeWriter(at: try Directory(FilePath(merged)))
            for index in indices { try writer.set(times[index], of: tree.entries[index].pathInSource) }
        }
        let writer = TimeWriter(at: try Directory(upper))
        for names in ShownTimes.hardLinks(among: indices, of: tree) {
            try writer.link(names.map { tree.entries[$0].pathInSource })
        }
        try writer.set(top.modified, of: [])
        return [upper.string] + lower
    }
}
