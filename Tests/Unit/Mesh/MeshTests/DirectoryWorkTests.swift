// Contexts with Docker's rules in messages.
import Digests
import MeshProtocol
import RPC
import Stages
import Testing

@Suite struct `A directory context in a message` {
    private let entry = ContextEntry(path: [0x61], kind: .file, digest: BlobDigest(of: [1]))

    private func name(_ entries: [ContextEntry], _ folders: [ContextDirectory] = []) -> String {
        ShippedContext(key: .sources([]), entries: entries, folders: folders).name
    }

    @Test func `has these bytes`() throws {
        #expect(ContentSource.directory("n").encoded == [0x22, 3, 0x0A, 1, 0x6E])
        #expect(ContextKey.directory("", patterns: ["a"]).encoded == ["", "directory", "", "a"])
        var new = entry
        new.permissions = 0o600
        #expect(new.encoded == entry.encoded + [0x30, 0x80, 3])
        let folder = ContextDirectory(path: [0x61], modified: 1, permissions: 0)
        #expect(folder.encoded == ContextDirectory(path: [0x61], modified: 1).encoded + [0x18, 0])
        #expect(try ContextEntry(encoded: new.encoded) == new)
        #expect(try ContextDirectory(encoded: folder.encoded) == folder)
    }

    @Test func `is named by modes and by directories that have them`() {
        let modes = ([0, 0o644, 0o4644] as [UInt32]).map { permissions in
            var entry = entry
            entry.permissions = permissions
            return name([entry])
        }
        let folders = [(0x62, 0o755), (0x62, 0o700), (0x63, 0o755)].map { (byte: UInt8, permissions: UInt32) in
            name([entry], [ContextDirectory(path: [byte], modified: 0, permissions: permissions)])
        }
        #expect(Set([name([entry])] + modes + folders).count == 7)
        #expect(name([entry], [ContextDirectory(path: [0x62], modified: 0)]) == name([entry]))
    }

    @Test(arguments: ["", "..", "/a", "a/../b"]) func `is refused with a directory outside the context`(path: String) {
        let folder = ContextDirectory(path: Array(path.utf8), modified: 0, permissions: 0o755)
        #expect(throws: MessageError.self) { try ContextDirectory(encoded: folder.encoded) }
    }

    @Test func `is refused with more than mode bits`() {
        var new = entry
        new.permissions = 0o10644
        #expect(throws: MessageError.self) { try ContextEntry(encoded: new.encoded) }
    }
}
