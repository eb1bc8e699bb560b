// Collects the files that a step sees: those of its layers, and those of its bind mounts.
import Digests
import GoCompat
import Mirroring

/// The tree has at most one entry for each path, and records which source and layer it comes from. Its hashes cover
/// paths and contents, but no times.
package struct InputTree: Sendable {
    package struct Entry: Sendable {
        /// With the path at which the step sees it.
        package let file: InputFile
        /// Counts the calls of `add`.
        package let source: Int
        package let pathInSource: [UInt8]
        /// Higher for a later layer, and for a later source.
        package let level: Int
        /// The index of its layer in the call of `add`.
        package let layer: Int

        /// Of its path and content. The hash of several entries is the sum of theirs.
        var hash: UInt64 { Mixing.spread(ShortHash.of(file.path) ^ file.content) }
    }

    private static let programs = ["", "usr/", "usr/local/"].flatMap { prefix in
        ["bin", "sbin", "lib", "lib64", "libexec"].map { Array((prefix + $0).utf8) }
    }

    package private(set) var entries: [Entry] = []
    private var indices: [[UInt8]: Int] = [:]
    private var sourceCount = 0
    private var levelCount = 0

    package init() {}

    /// Of all paths and contents.
    package private(set) var hash: UInt64 = 0

    /// Of the entries whose changes no tool sees: none compares the time of the compiler, and a link's new target may be old.
    package private(set) var toolsHash: UInt64 = 0

    func index(of path: [UInt8]) -> Int? { indices[path] }

    /// Adds what an overlay shows at `path` and below, as mounted at `target`.
    ///
    /// - Parameter layers: top first.
    package mutating func add(_ layers: [LayerInputs], at path: [UInt8] = [], as target: [UInt8] = []) {
        // By path, whether lower layers still show through it.
        var isOpen: [[UInt8]: Bool] = [:]
        for (depth, layer) in layers.enumerated() {
            for file in Self.visible(in: layer, &isOpen) where file.path.isWithin(path) {
                add(file, level: levelCount + layers.count - depth, layer: depth, moving: path, to: target)
            }
        }
        sourceCount = sourceCount + 1
        levelCount = levelCount + layers.count
    }

    private static func visible(in layer: LayerInputs, _ isOpen: inout [[UInt8]: Bool]) -> [InputFile] {
        var hidden: Set<[UInt8]> = []
        return layer.files.filter { file in
            let above = isOpen[file.path]
            guard above != false, hidden.isEmpty || !hidden.contains(GoPath.parent(of: file.path)) else {
                if file.isDirectory { hidden.insert(file.path) }
                return false
            }
            isOpen[file.path] = file.kind == .directory
            return above == nil && file.kind != .whiteout
        }
    }

    private mutating func add(_ file: InputFile, level: Int, layer: Int, moving path: [UInt8], to target: [UInt8]) {
        var seen = file
        let rest = file.path.dropFirst(path.count).drop { $0 == GoPath.slash }
        seen.path = target + (target.isEmpty || rest.isEmpty ? [] : [GoPath.slash]) + rest
        guard !seen.path.isEmpty else { return }
        let entry = Entry(file: seen, source: sourceCount, pathInSource: file.path, level: level, layer: layer)
        if let covered = indices[seen.path] {
            count(entries[covered], times: .max)
            entries[covered] = entry
        } else {
            indices[seen.path] = entries.count
            entries.append(entry)
        }
        count(entry, times: 1)
    }

    /// - Parameter times: `.max`, which wraps to -1, takes the entry out of the hashes.
    private mutating func count(_ entry: Entry, times: UInt64) {
        let part = entry.hash &* times
        hash &+= part
        if entry.file.kind == .symbolicLink || Self.programs.contains(where: entry.file.path.isWithin) {
            toolsHash &+= part
        }
    }
}
