// The messages of `buildx du` and `prune` (BuildKit's control.proto), and which records they select.

import BlobStore
import CommandSupport
import Digests
import GRPC

struct UsageRecord: Sendable {
    let item: StoredItem
    /// The segments and contents that are counted with a listed layer.
    let parts: [StoredItem]
    let byteCount: Int64
    let description: String
    let isInUse: Bool

    init(_ item: StoredItem, parts: [StoredItem], description: String, isInUse: Bool) {
        self.item = item
        self.parts = parts
        byteCount = parts.reduce(item.byteCount) { $0 + $1.byteCount }
        self.description = description
        self.isInUse = isInUse
    }

    var id: String { String(BlobDigest(of: Array(item.name.description.utf8)).hex.prefix(25)) }

    var type: String {
        switch item.name.kind {
        case .context: "source.local"
        case .clone: "source.git.checkout"
        case .cache: "exec.cachemount"
        default: "regular"
        }
    }

    /// A store keeps no time of creation, so the last use stands for it.
    func write(to fields: inout ProtoWriter) {
        fields.text(1, id)
        fields.flag(3, isInUse)
        fields.number(4, byteCount)
        for tag: UInt64 in [6, 7] { fields.message(tag) { $0.number(1, item.lastUse) } }
        fields.text(9, description)
        fields.text(10, type)
    }
}

/// The filters of a request. A record must meet all terms of any one.
struct UsageFilter: Sendable {
    var alternatives: [String] = []
    /// Only what has been unused for so many nanoseconds.
    var age: Int64 = 0

    /// The least recently used first.
    func select(_ records: [UsageRecord], now: Int64) throws -> [UsageRecord] {
        let tests = try alternatives.map { try $0.split(separator: ",").map(Self.test) }
        return records.filter { record in
            (age <= 0 || now - record.item.lastUse >= age / 1_000_000_000)
                && (tests.isEmpty || tests.contains { $0.allSatisfy { $0(record) } })
        }.sorted { ($0.item.lastUse, $0.item.name) < ($1.item.lastUse, $1.item.name) }
    }

    private static func test(_ term: Substring) throws -> (UsageRecord) -> Bool {
        let name = term.prefix(while: \.isLetter)
        let rest = term.dropFirst(name.count)
        let value = rest.dropFirst(2).filter { $0 != "\"" }
        func field(_ record: UsageRecord) -> String? {
            switch name {
            case "id": record.id
            case "type": record.type
            case "description": record.description
            case "inuse": record.isInUse ? "" : nil
            case "private", "immutable": ""
            default: nil
            }
        }
        switch rest.prefix(2) {
        case "": return { field($0) != nil }
        case "==": return { field($0) == value }
        case "!=": return { field($0) ?? "" != value }
        case "~=": return { field($0)?.contains(value) ?? false }
        default: throw UsageError("--filter \(term.prefix(200)): write FIELD=VALUE, FIELD!=VALUE or FIELD~=TEXT")
        }
    }
}

struct DiskUsageRequest: ProtoMessage, Sendable {
    private(set) var filter = UsageFilter()

    mutating func take(_ field: ProtoField) throws(MalformedMessage) {
        if field.tag == 1 { filter.alternatives.append(try field.text()) }
        if field.tag == 2 { filter.age = try field.number() }
    }
}

struct PruneRequest: ProtoMessage, Sendable {
    var filter = UsageFilter()
    /// Bytes; 0 where not given.
    var reserved: Int64 = 0
    var usedMax: Int64 = 0
    var freeMin: Int64 = 0

    mutating func take(_ field: ProtoField) throws(MalformedMessage) {
        switch field.tag {
        case 1: filter.alternatives.append(try field.text())
        case 3: filter.age = try field.number()
        case 4: reserved = max(try field.number(), 0)
        case 5: usedMax = max(try field.number(), 0)
        case 6: freeMin = max(try field.number(), 0)
        default: break
        }
    }

    /// The sizes apply to `records`, which are all that the caller has.
    func victims(in records: [UsageRecord], freeBytes: Int64, now: Int64) throws -> [UsageRecord] {
        let unused = try filter.select(records, now: now).filter { !$0.isInUse }
        guard reserved > 0 || usedMax > 0 || freeMin > 0 else { return unused }
        var total = records.reduce(0) { $0 + $1.byteCount }
        let goals = (usedMax > 0 ? [usedMax] : []) + (freeMin > 0 ? [total - max(freeMin - freeBytes, 0)] : [])
        let kept = max(goals.min() ?? 0, reserved)
        return unused.prefix { record in
            defer { total -= record.byteCount }
            return total > kept
        }
    }
}
