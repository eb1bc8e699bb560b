// How the files of a layer are listed.
import Digests
import InputTimes
import Layers
import Linux
import SystemPackage
import TestSupport
import Testing

@Suite(.tags(.io)) struct `The inputs of a layer` {
    private let scratch: TemporaryDirectory
    private var root: FilePath { FilePath(scratch.path) }

    init() throws {
        scratch = try TemporaryDirectory()
        for path in ["app/src/main", "app/source", "other/file"] {
            _ = try Kernel.ensureDirectoryAndParents(root.appending(path).removingLastComponent(), mode: 0o755)
            try Kernel.writeFile(FileName(root.appending(path).string), Array(path.utf8), mode: 0o600)
        }
    }

    @Test func `are limited to the part that is mounted`() throws {
        let inputs = try LayerInputs(reading: Directory(root), within: Array("app/src".utf8))
        #expect(inputs.files.map { String(decoding: $0.path, as: UTF8.self) } == ["app", "app/src", "app/src/main"])
        #expect(try LayerInputs(encoded: inputs.encoded) == inputs)
    }

    @Test func `have the same contents whether the layer is listed or unpacked`() throws {
        let path = Array("other/file".utf8)
        let status = try Directory(root).status()
        func listed(_ content: [UInt8], _ permissions: UInt32) throws -> [UInt64] {
            let entries = [
                (Array("other".utf8), LayerList.Entry.Kind.directory), (path, .file(BlobDigest(of: content))),
            ]
            let list = LayerList(
                entries.map {
                    LayerList.Entry(
                        path: $0, kind: $1, permissions: permissions,
                        owner: FileOwner(uid: status.owner, gid: status.group), seconds: 0)
                })
            return LayerInputs(try #require(list)).files.map(\.content)
        }
        let unpacked = try LayerInputs(reading: Directory(root), within: path).files.map(\.content)
        #expect(try listed(path, 0o600) == unpacked)
        #expect(try listed([], 0o600) != unpacked && listed(path, 0o700) != unpacked)
    }
}
