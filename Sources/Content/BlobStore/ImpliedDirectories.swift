// Stores the list of the directories that a layer's tar uses as parents without describing them.
import SystemPackage

/// The list is a file beside the layer's record, with a zero byte after each path. Most layers have no such directory,
/// and then the file does not exist.
struct ImpliedDirectories {
    static let fileName = "implied"
    private static let bytesMax = 64 << 20

    let file: FilePath

    init(in layerDirectory: FilePath) { file = layerDirectory.appending(Self.fileName) }

    func read() throws -> Set<[UInt8]> {
        guard let bytes = try Disk.read(file, atMost: Self.bytesMax) else { return [] }
        return Set(bytes.split(separator: 0).map { Array($0) })
    }

    func write(_ paths: Set<[UInt8]>) throws {
        guard !paths.isEmpty else { return }
        let sorted = paths.sorted { $0.lexicographicallyPrecedes($1) }
        try Disk.write(sorted.flatMap { $0 + [0] }, to: file)
    }
}
