// The entries of small tar archives, to write layers and to read outputs.
import Linux

@testable import Layers

struct TarFile {
    var entry: TarEntry
    var bytes: [UInt8] = []

    static let time: Int64 = 1_000_000_000

    init(_ path: String, _ kind: TarEntry.Kind, mode: UInt32 = 0o644) {
        entry = TarEntry(
            path: Array(path.utf8), kind: kind, permissions: mode, owner: 1234, group: 5678,
            modified: FileTime(seconds: Self.time))
    }

    static func file(_ path: String, _ text: String = "", mode: UInt32 = 0o644) -> TarFile {
        var file = TarFile(path, .regular, mode: mode)
        file.bytes = Array(text.utf8)
        file.entry.size = Int64(file.bytes.count)
        return file
    }

    static func directory(_ path: String, mode: UInt32 = 0o755) -> TarFile { TarFile(path, .directory, mode: mode) }

    static func symlink(_ path: String, to target: String) -> TarFile {
        TarFile(path, .symbolicLink(target: Array(target.utf8)), mode: 0o777)
    }

    static func link(_ path: String, to target: String) -> TarFile {
        TarFile(path, .hardLink(target: Array(target.utf8)))
    }

    var path: String { String(decoding: entry.path, as: UTF8.self) }

    /// `a/`, `a=text`, `a->target` for a symbolic link, `a=>target` for a hard one.
    var line: String {
        switch entry.kind {
        case .regular: path + "=" + String(decoding: bytes, as: UTF8.self)
        case .symbolicLink(let target): path + "->" + String(decoding: target, as: UTF8.self)
        case .hardLink(let target): path + "=>" + String(decoding: target, as: UTF8.self)
        default: path
        }
    }

    static func archive(_ files: [TarFile]) throws -> [UInt8] {
        var bytes: [UInt8] = []
        let writer = try unsafe TarWriter { unsafe bytes += $0 }
        for file in files {
            try writer.begin(file.entry)
            if !file.bytes.isEmpty { try unsafe file.bytes.withUnsafeBytes { try unsafe writer.append($0) } }
        }
        try writer.close()
        return bytes
    }

    static func all(in archive: [UInt8]) throws -> [TarFile] {
        let plain = try Compression.undone(ByteSource(archive), allowed: Compression.ofLayers, limits: .standard)
        let reader = try TarReader(plain, limits: .standard)
        var files: [TarFile] = []
        while let entry = try reader.next() {
            var file = TarFile("", entry.kind)
            file.entry = entry
            try unsafe reader.forEachPiece { piece, _ in unsafe file.bytes += piece }
            files.append(file)
        }
        return files
    }
}
