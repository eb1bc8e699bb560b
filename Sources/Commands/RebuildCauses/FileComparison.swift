// Which files of a step differ between two builds.

import GoCompat
import MeshProtocol

enum FileComparison {
    /// Only `old` may be a summary: the new entries are summed up into its directories.
    static func changes(of files: FileHashes, since old: FileHashes) -> [ChangedInput] {
        let trees = Set(old.entries.filter(\.isTree).map { $0.path[...] })
        var now: [ArraySlice<UInt8>: UInt64] = [:]
        for entry in files.entries {
            let tree = trees.isEmpty ? nil : directories(of: entry.path[...]).first(where: trees.contains)
            now[tree ?? entry.path[...], default: 0] &+= entry.hash
        }
        var states: [ArraySlice<UInt8>: ChangedInput.State] = [:]
        for entry in old.entries {
            let hash = now.removeValue(forKey: entry.path[...])
            if hash != entry.hash { states[entry.path[...]] = hash == nil ? .removed : .changed }
        }
        for path in now.keys { states[path] = .added }
        // A directory that came or went with its files is not named beside them.
        let parents = Set(states.keys.flatMap { directories(of: $0.dropLast()) })
        return states.filter { $1 == .changed || $0.isEmpty || !parents.contains($0) }.map { path, state in
            let noun = trees.contains(path) ? "files in " : path.last == GoPath.slash ? "directory " : "file "
            return ChangedInput(
                kind: .file, name: noun + (path.isEmpty ? "./" : GoPath.text(Array(path))), state: state)
        }
    }

    private static func directories(of path: ArraySlice<UInt8>) -> [ArraySlice<UInt8>] {
        [[]] + path.indices.filter { path[$0] == GoPath.slash }.map { path[...$0] }
    }
}
