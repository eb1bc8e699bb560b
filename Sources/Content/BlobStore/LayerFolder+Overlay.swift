// Chains of layers for a mount, and their lower ends merged into one directory.
package import Digests
package import Layers
import Linux
package import SystemPackage

extension LayerFolder {
    /// Top first. `diffIDs` are bottom first.
    package func overlayLowerPaths(_ diffIDs: [BlobDigest], checkpoint: @escaping Checkpoint = {}) throws -> [FilePath]
    {
        try LayerStack(diffIDs, in: self).lowerPaths(checkpoint)
    }

    /// What a mount of `diffIDs` uses stays while the result lives. Ask for it before `overlayLowerPaths`.
    package func hold(_ diffIDs: [BlobDigest]) throws -> PinHold { try LayerStack(diffIDs, in: self).hold() }

    /// Not the chain ID itself: under that, earlier releases merged layers that `LayerRepair` had not checked.
    static func flatName(_ diffIDs: [BlobDigest]) -> ItemName {
        ItemName(.flattened, flatPrefix + BlobDigest(of: Array((BlobDigest.chain(diffIDs)?.hex ?? "").utf8)).hex)
    }

    /// One directory with the files of all `diffIDs`, bottom first, whiteouts applied; kept by chain id. It stands for
    /// a chain's lower end: nothing may lie below it.
    package func flattened(_ diffIDs: [BlobDigest], checkpoint: @escaping Checkpoint = {}) throws -> FilePath {
        let name = Self.flatName(diffIDs)
        let chain = name.text
        try pins.lease([name])
        let target = path.appending(chain)
        if isOfThisBoot(target) { return target.appending(Self.filesName) }
        let lock = try FileLock.wait(path.appending(chain + ".lock"), checkpoint: checkpoint)
        defer { lock.removeFile() }
        if isOfThisBoot(target) { return target.appending(Self.filesName) }
        try TreeRemoval.remove(target)
        let temporary = work.temporaryPath("flat")
        try Disk.makeDirectory(temporary)
        do {
            try Disk.makeDirectory(temporary.appending(Self.filesName))
            let merger = LayerMerger(into: try Directory(temporary.appending(Self.filesName)), checkpoint)
            for diffID in diffIDs {
                try LayerRepair(of: diffID, in: self).run(checkpoint)
                try merger.add(Directory(path(diffID)), implied: implied(diffID))
            }
            try Disk.write(Array(Boot.current.utf8), to: temporary.appending(Self.bootName))
            try Disk.write(
                Array(diffIDs.map(\.hex).joined(separator: "\n").utf8), to: temporary.appending(Self.partsName))
            try Disk.rename(temporary, to: target)
        } catch {
            try? TreeRemoval.remove(temporary)
            throw error
        }
        return target.appending(Self.filesName)
    }

    static let flatPrefix = "flat-"
    static let bootName = "boot"
    /// Names the layers, so that a cleaner knows what it is made of.
    static let partsName = "layers"
    /// Bytes of that file: as many layers as a chain may have.
    static let partsBytesMax = 1 << 20
    private static let bootBytesMax = 64

    /// Its files are those of its layers, which were looked at when it was made. After a restart of the host neither
    /// they nor its own directories may be whole: it is made again, and its layers are looked at for that.
    private func isOfThisBoot(_ flat: FilePath) -> Bool {
        let boot = try? Disk.read(flat.appending(Self.bootName), atMost: Self.bootBytesMax)
        return boot == Array(Boot.current.utf8)
    }
}
