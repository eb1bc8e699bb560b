// Encodes the metadata that is sent with the files of a copy to another node or a remote cache.
import BlobStore
import Layers
import Mirroring
import Stages
import Wire

/// `CopyHeader` is encoded as the entry, followed by its log, its inventory and its inputs, each of these with its
/// length in front. In remote caches of format 1 it is the entry alone.
struct CopyHeader {
    var entry: CacheMountCopies.Entry
    private var inventory: [UInt8] = []
    private var inputs: [UInt8] = []

    /// No step may be using the copy.
    init(of entry: CacheMountCopies.Entry, in folder: CacheMountDirectory) {
        self.entry = entry
        let name = CopyStore.name(entry.place)
        let stored = folder.read(.inventory, of: name).flatMap { try? TreeInventory(encoded: $0) }
        inventory = stored?.encoded(withStamps: false) ?? []
        inputs = folder.read(.inputs, of: name) ?? []
    }

    init(encoded bytes: [UInt8]) throws {
        var reader = ByteReader(bytes[...], varints: .canonical)
        entry = try CacheMountCopies.Entry(from: &reader)
        guard !reader.isAtEnd else { return }
        try entry.readLog(try reader.bytes())
        inventory = try reader.bytes()
        inputs = try reader.bytes()
    }

    var encoded: [UInt8] {
        var bytes = entry.encoded
        for part in [entry.encodedLog, inventory, inputs] { bytes.append(lengthPrefixed: part) }
        return bytes
    }

    /// Called when the copy's directory has the files.
    func writeNotes(of place: CopyStore.Place, at root: Directory, in folder: CacheMountDirectory) throws {
        var adopted = try? TreeInventory(encoded: inventory)
        try adopted?.adopt(root)
        try folder.write(.inventory, of: CopyStore.name(place), adopted?.encoded(withStamps: true))
        try folder.write(.inputs, of: CopyStore.name(place), inputs.isEmpty ? nil : inputs)
    }
}
