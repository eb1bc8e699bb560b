// Reads and writes the lines of the files in which processes list their pins.
import Layers
import SystemPackage

/// A line leases an item until a given time, holds it, or drops an earlier hold.
enum PinLine: Equatable {
    case lease(ItemName, until: Int64)
    case hold(ItemName)
    case drop(ItemName)

    var text: String {
        switch self {
        case .lease(let item, let end): "lease \(item) \(end)\n"
        case .hold(let item): "hold \(item)\n"
        case .drop(let item): "drop \(item)\n"
        }
    }

    /// Nil for any other text.
    init?(_ line: some StringProtocol) {
        let words = line.split(separator: " ")
        guard words.count >= 3, let kind = ItemKind(rawValue: String(words[1])) else { return nil }
        let item = ItemName(kind, String(words[2]))
        switch (words[0], words.count) {
        case ("lease", 4):
            guard let end = Int64(words[3]) else { return nil }
            self = .lease(item, until: end)
        case ("hold", 3): self = .hold(item)
        case ("drop", 3): self = .drop(item)
        default: return nil
        }
    }
}

/// This reads the pins of all processes that use a store. Those of a dead process count until its work area is removed,
/// because one of its steps may still run.
enum PinnedItems {
    /// Returns the items that any process pins. Dead processes count until their work areas are removed, because their
    /// steps may still run. The caller holds the lock of the pins exclusively.
    static func all(in root: FilePath, now: Int64, withoutLeasesOf own: WorkArea? = nil) throws -> Set<ItemName> {
        var pinned: Set<ItemName> = []
        for area in try areas(in: root) {
            let path = area.appending(Pins.fileName)
            do {
                guard let bytes = try Disk.read(path, atMost: Pins.fileBytesMax) else { continue }
                pinned.formUnion(items(of: bytes, now: area == own?.path ? .max : now))
            } catch StoreError.system(_, _, .notDirectory) { continue }
        }
        return pinned
    }

    /// Whether all processes that use the store, if any, hold all that they need. Recent use is then no reason to keep an
    /// item.
    static func areComplete(in root: FilePath, without own: WorkArea?) throws -> Bool {
        try areas(in: root).allSatisfy { $0 == own?.path || Disk.status($0.appending(Pins.completeName)) != nil }
    }

    private static func areas(in root: FilePath) throws -> [FilePath] {
        let run = root.appending("run")
        return try Directory(run).names().filter { !$0.starts(with: ".".utf8) }
            .map { run.appending(String(decoding: $0, as: UTF8.self)) }
    }

    static func items(of bytes: [UInt8], now: Int64) -> Set<ItemName> {
        var leased: Set<ItemName> = []
        var held: Set<ItemName> = []
        for line in bytes.split(separator: UInt8(ascii: "\n")) {
            switch PinLine(String(decoding: line, as: UTF8.self)) {
            case .lease(let item, let end): if end > now { leased.insert(item) }
            case .hold(let item): held.insert(item)
            case .drop(let item): held.remove(item)
            case nil: continue
            }
        }
        return leased.union(held)
    }
}
