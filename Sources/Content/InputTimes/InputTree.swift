// Collects the files that a step sees above its base images: those of its layers, and those of its bind mounts.
import Digests
import GoCompat

/// The tree has at most one entry for each path, and records which source and layer it comes from. Its hashes cover
/// paths and contents, but no times.
package struct InputTree: Sendable {
    /// A layer is one lower directory of the step's root or of a bind mount.
    package struct Layer: Sendable {
        let inputs: LayerInputs
        let isContext: Bool
        /// The caller's number for it.
        let position: Int

        package init(_ inputs: LayerInputs, isContext: Bool, position: Int) {
            self.inputs = inputs
            self.isContext = isContext
            self.position = position
        }
    }

    enum Role: Sendable {
        case context
        /// A step has rewritten a file of a context, as `chown -R` does. It is shown as new together with that context.
        case rewritten
        case other
    }

    package struct Entry: Sendable {
        /// The file has the path at which the step sees it.
        package let file: InputFile
        /// Counts the calls of `add`.
        package let source: Int
        package let pathInSource: [UInt8]
        /// `Layer.position`.
        package let position: Int
        fileprivate let pathHash: UInt64
        fileprivate(set) var role: Role
        /// The index in `groups` of its layer, or of the context's layer that it covers.
        fileprivate(set) var group: Int

        var isOfContext: Bool { role != .other }

        /// Identifies the file in a mount's record. A rewritten file has a key of its own, or else the steps below and
        /// above the rewrite would see each other's version as a change in every build.
        var key: UInt64 { role == .rewritten && !file.isDirectory ? ~pathHash : pathHash }
    }

    /// A group has the files of one layer that the step sees.
    struct Group: Sendable {
        let isContext: Bool
        fileprivate(set) var hash: UInt64 = 0
    }

    package private(set) var entries: [Entry] = []
    private(set) var groups: [Group] = []
    private var indices: [UInt64: Int] = [:]
    private var sourceCount = 0

    package init() {}

    func index(of path: [UInt8]) -> Int? { indices[Mixing.hash(path)] }

    func contains(key: UInt64) -> Bool { (indices[key] ?? indices[~key]).map { entries[$0].key == key } ?? false }

    /// Adds what an overlay shows at `path` and below, as mounted at `target`.
    ///
    /// - Parameter layers: top first.
    package mutating func add(_ layers: [Layer], at path: [UInt8] = [], as target: [UInt8] = []) {
        // By path, whether lower layers still show through it, and its entry if it has one.
        var upper: [UInt64: (isOpen: Bool, index: Int?)] = [:]
        for layer in layers {
            groups.append(Group(isContext: layer.isContext))
            var hidden: Set<[UInt8]> = []
            for file in layer.inputs.files {
                let hash = Mixing.hash(file.path)
                let above = upper[hash]
                if layer.isContext, let index = above?.index { noteRewrite(at: index) }
                guard above?.isOpen != false, hidden.isEmpty || !hidden.contains(GoPath.parent(of: file.path)) else {
                    if file.isDirectory { hidden.insert(file.path) }
                    continue
                }
                let isShown = above == nil && file.kind != .whiteout && file.path.isWithin(path)
                let index = isShown ? add(file, hash, of: layer, moving: path, to: target) : above?.index
                upper[hash] = (file.kind == .directory, index)
            }
        }
        sourceCount += 1
        for index in groups.indices { groups[index].hash = 0 }
        for entry in entries where !entry.file.isDirectory {
            groups[entry.group].hash &+= Mixing.spread(entry.pathHash ^ entry.file.content)
        }
    }

    /// The entry covers a file of the layer that is being added.
    private mutating func noteRewrite(at index: Int) {
        guard entries[index].role == .other else { return }
        entries[index].role = .rewritten
        entries[index].group = groups.count - 1
    }

    private mutating func add(
        _ file: InputFile, _ hash: UInt64, of layer: Layer, moving path: [UInt8], to target: [UInt8]
    ) -> Int? {
        var seen = file
        if path != target {
            let rest = file.path.dropFirst(path.count).drop { $0 == GoPath.slash }
            seen.path = target + (target.isEmpty || rest.isEmpty ? [] : [GoPath.slash]) + rest
        }
        guard !seen.path.isEmpty else { return nil }
        let entry = Entry(
            file: seen, source: sourceCount, pathInSource: file.path, position: layer.position,
            pathHash: path == target ? hash : Mixing.hash(seen.path), role: layer.isContext ? .context : .other,
            group: groups.count - 1)
        if let covered = indices[entry.pathHash] {
            entries[covered] = entry
            return covered
        }
        indices[entry.pathHash] = entries.count
        entries.append(entry)
        return entries.count - 1
    }
}
