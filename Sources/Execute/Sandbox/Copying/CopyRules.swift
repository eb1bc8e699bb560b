// What a copy of a context's directory would make of each entry, for a caller that lists the layer and writes no file.
package import Linux

/// The same as `FileCopier.copyWithoutOverlay` does to the entries below its source.
package struct CopyRules {
    package let owner: FileOwner
    private let mode: FileModeChange?
    private let lower: LowerLayers

    /// Throws where the request is invalid, or only an overlay can tell.
    ///
    /// - Parameter lower: top first.
    package init(_ request: CopyRequest, over lower: [String]) throws {
        let layers = try LowerLayers(lower)
        self.lower = layers
        owner = try request.owner.map { try layers.accounts().owner($0) } ?? .root
        mode = try request.mode.map { try FileModeChange($0) }
    }

    package func permissions(for source: UInt32, isDirectory: Bool) -> UInt32 {
        mode?.apply(to: source, isDirectory: isDirectory) ?? source
    }

    /// Whether a lower layer has an entry at `path`. Throws if the copy can't simply cover that with its own.
    package func covers(_ path: [UInt8], isDirectory: Bool) throws -> Bool {
        let path = try FileName(bytes: path)
        var names = path.components
        guard let name = names.popLast() else { return true }
        guard let kind = try lower.kind(of: name, in: names) else { return false }
        if isDirectory {
            try lower.requirePlainDirectoryOrNothing(at: path)
        } else if kind == .directory {
            throw NeedsOverlay()
        }
        return true
    }
}
