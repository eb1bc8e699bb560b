// Manages the files of cache mounts in a store: a record for each cache, and a directory with its layers.
package import Digests
import Layers
import Linux
package import SystemPackage

/// This is the store's directory of cache mounts. A cache's directory is `DIGEST-0`, and holds a directory for each layer.
/// `DIGEST` and `DIGEST-NUMBER` are the copies that releases up to 0.4.0 made. The store reads only the first line of a
/// record, which names those directories: a record whose directories were all evicted is removed.
package struct CacheMountDirectory: Sendable {
    package enum Record: String, CaseIterable, Sendable {
        case snapshots
        /// Releases up to 0.4.0 wrote it.
        case copies
    }

    /// The most copies that one cache could have.
    package static let copiesMax = 64
    /// The suffixes of the files that belong to a copy.
    private static let copySuffixes = [".index", ".inventory", ".inputs"] + CopyMarks.suffixes

    package let path: FilePath
    private let work: WorkArea
    private let events: EventLog
    private let log: @Sendable (String) -> Void
    private let checks = CheckSchedule()
    let syncs = BackgroundSyncs()

    init(path: FilePath, work: WorkArea, events: EventLog, log: @escaping @Sendable (String) -> Void) {
        self.events = events
        self.path = path
        self.work = work
        self.log = log
    }

    package static func name(of directory: BlobDigest) -> String { directory.hex + "-0" }

    package static func name(ofCopy number: Int, of directory: BlobDigest) -> String {
        number == 0 ? directory.hex : "\(directory.hex)-\(number)"
    }

    package func contains(_ name: String) -> Bool { Disk.isDirectory(path.appending(name)) }

    /// Moves a copy whose lock the caller holds.
    package func move(copy: String, to layer: FilePath) throws {
        try Disk.rename(path.appending(copy), to: layer)
        for suffix in Self.copySuffixes + [".lock"] { try? Disk.remove(path.appending(copy + suffix)) }
    }

    // MARK: Layers

    private func file(_ name: BlobDigest, _ suffix: String, in directory: BlobDigest) -> FilePath {
        path.appending(Self.name(of: directory)).appending(name.hex + suffix)
    }

    package func layers(of directory: BlobDigest) -> [BlobDigest] {
        digests(ending: "", in: path.appending(Self.name(of: directory)))
    }

    /// Puts a finished layer on the disk in the background, and then marks it. `Store.close` waits for that.
    package func sync(layer: BlobDigest, of directory: BlobDigest) {
        let files = file(layer, "", in: directory)
        let mark = file(layer, ".synced", in: directory)
        syncs.start {
            guard (try? TreeChanges(of: files, after: FileTime(seconds: 0)).sync()) != nil else { return }
            try? Disk.write([], to: mark)
        }
    }

    package func isSynced(layer: BlobDigest, of directory: BlobDigest) -> Bool {
        Disk.status(file(layer, ".synced", in: directory)) != nil
    }

    /// Checks those layers of a snapshot that are due, as for the layers of images.
    package func damaged(among layers: [BlobDigest], isIntact: (BlobDigest) -> Bool) -> Set<BlobDigest> {
        Set(checks.due(among: layers).filter { layer in !checks.run(layer) { isIntact(layer) } })
    }

    /// Moves a layer whose lock the caller holds into the work area, and gives its new place.
    package func detach(layer: BlobDigest, of directory: BlobDigest) throws -> FilePath {
        let place = work.temporaryPath("cache")
        try Disk.rename(file(layer, "", in: directory), to: place)
        for suffix in [".synced", ".lock"] { try? Disk.remove(file(layer, suffix, in: directory)) }
        return place
    }

    // MARK: Inputs

    private var inputs: SealedRecord { SealedRecord(kind: "cache-inputs", version: 1, bytesMax: 1 << 30, log: log) }

    package func readInputs(of snapshot: BlobDigest, in directory: BlobDigest) -> [UInt8]? {
        inputs.read(file(snapshot, ".inputs", in: directory))
    }

    package func write(inputs body: [UInt8], of snapshot: BlobDigest, in directory: BlobDigest) throws {
        try Disk.replace(
            file(snapshot, ".inputs", in: directory), with: inputs.sealed(body), draft: work.temporaryPath("inputs"))
    }

    /// Removes the inputs of other snapshots, and the marks of layers that were removed while they were synced.
    package func removeNotes(in directory: BlobDigest, except snapshots: Set<BlobDigest>) {
        for (suffix, kept) in [(".inputs", snapshots), (".synced", Set(layers(of: directory)))] {
            let names = digests(ending: suffix, in: path.appending(Self.name(of: directory)))
            for name in names where !kept.contains(name) { try? Disk.remove(file(name, suffix, in: directory)) }
        }
    }

    // MARK: Records

    package func keys(of kind: Record) -> [BlobDigest] { digests(ending: "." + kind.rawValue, in: path) }

    package func hasRecord(_ key: BlobDigest) -> Bool { Record.allCases.contains { Disk.status(file($0, key)) != nil } }

    /// Excludes other threads and processes that use the same key. The directory must exist.
    package func withLock<Value>(_ key: BlobDigest, _ body: () throws -> Value) throws -> Value {
        let lock = try FileLock.wait(path.appending(".\(key.hex).lock")) {}
        defer { lock.removeFile() }
        return try body()
    }

    package func read(_ kind: Record, _ key: BlobDigest) -> [UInt8]? { parts(kind, key).map { Array($0.body) } }

    /// Writes a record of snapshots, which replaces that of the cache's copies.
    package func write(_ key: BlobDigest, _ body: [UInt8], directories: Set<BlobDigest>, syncs: Bool) throws {
        let bytes = Array((directories.sorted().map(Self.name(of:)).joined(separator: " ") + "\n").utf8) + body
        try Disk.replace(
            file(.snapshots, key), with: format(.snapshots).sealed(bytes), draft: work.temporaryPath("record"))
        for file in syncs ? [file(.snapshots, key), path] : [] { try Disk.sync(file) }
        try Disk.remove(file(.copies, key))
        events.note(.changed, directories.map { ItemName(.cache, Self.name(of: $0)) })
    }

    /// Removes the records and marks of directories that are gone.
    func removeOrphans() {
        for suffix in Self.copySuffixes {
            for copy in names(ending: suffix, in: path) where !contains(copy) {
                try? Disk.remove(path.appending(copy + suffix))
            }
        }
        for kind in Record.allCases {
            for key in keys(of: kind) {
                try? withLock(key) {
                    if parts(kind, key)?.names.contains(where: contains) != true { try Disk.remove(file(kind, key)) }
                }
            }
        }
    }

    private func format(_ kind: Record) -> SealedRecord {
        SealedRecord(kind: "cache-" + kind.rawValue, version: kind == .snapshots ? 2 : 1, bytesMax: 32 << 20, log: log)
    }

    private func parts(_ kind: Record, _ key: BlobDigest) -> (names: [String], body: ArraySlice<UInt8>)? {
        guard let bytes = format(kind).read(file(kind, key)), let end = bytes.firstIndex(of: UInt8(ascii: "\n")) else {
            return nil
        }
        return (
            String(decoding: bytes[..<end], as: UTF8.self).split(separator: " ").map(String.init), bytes[(end + 1)...]
        )
    }

    /// Returns the file names that end in `suffix`, with the suffix removed.
    private func names(ending suffix: String, in folder: FilePath) -> [String] {
        ((try? Directory(folder).names()) ?? []).map { String(decoding: $0, as: UTF8.self) }
            .filter { $0.hasSuffix(suffix) }.map { String($0.dropLast(suffix.count)) }
    }

    private func digests(ending suffix: String, in folder: FilePath) -> [BlobDigest] {
        names(ending: suffix, in: folder).compactMap { BlobDigest(hex: $0) }
    }

    private func file(_ kind: Record, _ key: BlobDigest) -> FilePath { path.appending("\(key.hex).\(kind.rawValue)") }
}
