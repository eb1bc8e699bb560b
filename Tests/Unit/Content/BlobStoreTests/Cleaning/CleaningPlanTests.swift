// What goes and what stays: by examples, and by rules that hold for stores of every shape.
import TestSupport
import Testing

@testable import BlobStore

/// Unix seconds at which all these stores are cleaned.
private let now: Int64 = 1_000_000

private func item(
    _ kind: ItemKind, _ text: String, _ byteCount: Int64, used age: Int64, needs: [ItemName] = []
) -> StoredItem {
    StoredItem(ItemName(kind, text), byteCount: byteCount, lastUse: now - age, needs: needs)
}

/// Items in memory, with pages of three. Their turns are their last uses.
private struct Graph: ItemGraph {
    private var items: [ItemName: StoredItem] = [:]

    init(_ list: [StoredItem]) {
        for (id, var item) in list.sorted(by: { $0.name < $1.name }).enumerated() {
            item.id = Int64(id)
            item.turn = item.lastUse
            items[item.name] = item
        }
    }

    private func dependents(of name: ItemName) -> [StoredItem] {
        items.values.filter { $0.needs.contains(name) }.sorted { $0.id < $1.id }
    }

    func find(_ name: ItemName) -> StoredItem? {
        var item = items[name]
        item?.referrerCount = Int64(dependents(of: name).count { !$0.name.kind.isAttached })
        return item
    }

    func needs(of item: StoredItem) -> [StoredItem] { item.needs.compactMap(find) }

    func unneeded(after last: StoredItem?) -> [StoredItem] {
        let rest = items.keys.compactMap(find).filter { $0.referrerCount == 0 && last?.precedes($0) != false }
        return Array(rest.sorted { $0.precedes($1) }.prefix(3))
    }

    func attached(to item: StoredItem) -> [StoredItem] { dependents(of: item.name).filter(\.name.kind.isAttached) }

    func orphans() -> [StoredItem] {
        items.values.filter { $0.name.kind.isAttached && $0.needs.contains { items[$0] == nil } }.sorted {
            $0.id < $1.id
        }
    }

    mutating func remove(_ item: StoredItem) -> [StoredItem] {
        items[item.name] = nil
        return item.name.kind.isAttached ? [] : needs(of: item).filter { $0.referrerCount == 0 }
    }
}

/// All that a plan takes from the start to its end.
private struct Outcome: Equatable {
    var groups: [[StoredItem]] = []
    var freed: Int64 = 0
    var shortfall: Int64 = 0

    var items: [StoredItem] { groups.flatMap(\.self) }
    var names: [String] { items.map(\.name.text) }

    init(_ graph: some ItemGraph, total: Int64, _ rules: KeepRules) throws {
        var plan = try CleaningPlan(graph, total: total, rules)
        while let group = try plan.next() {
            for item in group { try plan.noteDeleted(item) }
            if !group.isEmpty { groups.append(group) }
        }
        freed = plan.freed.bytes
        shortfall = plan.shortfall
    }
}

/// Also checks that a dry run says what the real one does.
private func plan(
    _ items: [StoredItem], keeping kept: [ItemName: KeepReason] = [:], _ target: CleaningTarget
) throws -> Outcome {
    let (total, rules) = (items.reduce(0) { $0 + $1.byteCount }, KeepRules(target: target, now: now, kept: kept))
    let real = try Outcome(Graph(items), total: total, rules)
    #expect(try Outcome(DryRunGraph(Graph(items)), total: total, rules) == real)
    return real
}

@Suite struct `A plan of cleaning` {
    private let layer = ItemName(.layer, "layer")

    @Test func `takes nothing while there is room`() throws {
        let plan = try plan([item(.blob, "a", 5, used: 5_000)], CleaningTarget(budget: 5))
        #expect(plan.groups.isEmpty && plan.shortfall == 0)
    }

    @Test func `takes the least recently used first, and no more than is needed`() throws {
        let items = [
            item(.blob, "new", 5, used: 1_000), item(.blob, "old", 5, used: 3_000), item(.layer, "mid", 5, used: 2_000),
        ]
        #expect(try plan(items, CleaningTarget(budget: 6)).names == ["old", "mid"])
        #expect(try plan(items, CleaningTarget(lacking: 1)).names == ["old"])
    }

    @Test func `takes items without bytes for their inodes`() throws {
        let items = (0..<4).map { number in
            var item = item(.layer, "\(number)", 0, used: 9_000 - Int64(number))
            item.inodeCount = 100
            return item
        }
        var target = CleaningTarget()
        target.lackingInodes = 150
        #expect(try plan(items, target).names == ["0", "1"])
    }

    @Test func `takes an old item right after the last one that needs it`() throws {
        let blob = ItemName(.blob, "blob")
        let items = [
            item(.blob, "blob", 1, used: 9_000), item(.layer, "first", 1, used: 8_000, needs: [blob]),
            item(.blob, "other", 1, used: 7_000), item(.layer, "second", 1, used: 6_000, needs: [blob]),
            item(.blob, "last", 1, used: 5_000),
        ]
        #expect(try plan(items, CleaningTarget(budget: 0)).names == ["first", "other", "second", "blob", "last"])
    }

    @Test func `takes steps before their layer, and alone only by age`() throws {
        let items = [item(.layer, "layer", 10, used: 700), item(.step, "one", 1, used: 8_000, needs: [layer])]
        #expect(try plan(items, CleaningTarget(ageMax: 5_000)).names == ["one"])
        #expect(try plan(items, CleaningTarget(lacking: 1)).names == ["one", "layer"])
    }

    @Test func `takes what names something that is gone`() throws {
        let items = [item(.step, "one", 1, used: 8_000, needs: [layer]), item(.step, "empty", 1, used: 9_000)]
        #expect(try plan(items, CleaningTarget()).names == ["one"])
    }

    @Test func `keeps what roots and pins need, and says why`() throws {
        let image = ItemName(.image, "image")
        let items = [
            item(.image, "image", 1, used: 9_000, needs: [layer, ItemName(.blob, "manifest")]),
            item(.layer, "layer", 10, used: 9_000), item(.blob, "manifest", 2, used: 9_000),
            item(.layer, "pinned", 4, used: 9_000), item(.blob, "fresh", 8, used: 10),
            item(.cache, "cache", 16, used: 9_000),
        ]
        let rules = KeepRules(
            target: CleaningTarget(budget: 0), now: now, kept: [image: .root, ItemName(.layer, "pinned"): .pinned])
        let plan = try plan(items, keeping: rules.kept, rules.target)
        #expect(plan.groups.isEmpty && plan.shortfall == 41)
        let graph = Graph(items)
        var (kept, rest) = ([KeepReason: [StoredItem]](), [ItemKind: Int64]())
        for item in items.compactMap({ graph.find($0.name) }) {
            if let reason = rules.reason(for: item) { kept[reason, default: []].append(item) }
        }
        #expect(
            try KeepRules.attribute(kept, in: graph, rest: &rest) == [.root: 13, .pinned: 4, .recent: 8, .unasked: 16])
    }

    @Test func `takes images and caches when they are asked for`() throws {
        let items = [
            item(.image, "image", 1, used: 9_000, needs: [layer]), item(.layer, "layer", 10, used: 9_500),
            item(.cache, "cache", 16, used: 9_600),
        ]
        let target = CleaningTarget(budget: 0, kinds: Set(ItemKind.allCases))
        #expect(try plan(items, target).names == ["cache", "image", "layer"])
    }
}

/// A store of random shape; the same for the same seed.
private struct RandomStore {
    private var generator: Seeded
    private(set) var items: [StoredItem] = []
    private(set) var kept: [ItemName: KeepReason] = [:]
    private(set) var target = CleaningTarget()

    private struct Seeded: RandomNumberGenerator {
        var state: UInt64

        /// Splitmix64.
        mutating func next() -> UInt64 {
            state &+= 0x9E37_79B9_7F4A_7C15
            var z = state
            z = (z ^ (z >> 30)) &* 0xBF58_476D_1CE4_E5B9
            z = (z ^ (z >> 27)) &* 0x94D0_49BB_1331_11EB
            return z ^ (z >> 31)
        }
    }

    init(seed: UInt64) {
        generator = Seeded(state: seed)
        let layers = names(.layer, 0...12)
        let blobs = names(.blob, 0...12)
        for name in blobs + names(.cache, 0...2) + names(.partial, 0...2) { add(name, needs: []) }
        for name in layers { add(name, needs: some(of: blobs, 0...2)) }
        for name in names(.step, 0...12) { add(name, needs: some(of: layers + [ItemName(.layer, "gone")], 0...1)) }
        for name in names(.flattened, 0...2) { add(name, needs: some(of: layers, 0...4)) }
        for name in names(.memory, 0...3) { add(name, needs: some(of: blobs, 1...2)) }
        let images = names(.image, 0...4)
        for name in images { add(name, needs: some(of: layers + blobs, 0...5)) }
        for name in images where Bool.random(using: &generator) { kept[name] = .root }
        for name in some(of: items.map(\.name), 0...3) { kept[name] = .pinned }
        items.shuffle(using: &generator)
        chooseTarget()
    }

    private mutating func chooseTarget() {
        let all: Int64 = items.reduce(0) { $0 + $1.byteCount }
        if Bool.random(using: &generator) { target.budget = Int64.random(in: 0...(all + 5), using: &generator) }
        if Bool.random(using: &generator) { target.lacking = Int64.random(in: 0...(all + 5), using: &generator) }
        if Int.random(in: 0..<4, using: &generator) == 0 {
            target.ageMax = Int64.random(in: 0...6_000, using: &generator)
        }
        if Bool.random(using: &generator) { target.kinds = Set(ItemKind.allCases) }
    }

    private mutating func names(_ kind: ItemKind, _ counts: ClosedRange<Int>) -> [ItemName] {
        (0..<Int.random(in: counts, using: &generator)).map { ItemName(kind, "\(kind)\($0)") }
    }

    private mutating func some(of names: [ItemName], _ counts: ClosedRange<Int>) -> [ItemName] {
        let count = min(names.count, Int.random(in: counts, using: &generator))
        return Array(names.shuffled(using: &generator).prefix(count))
    }

    private mutating func add(_ name: ItemName, needs: [ItemName]) {
        let age = Int64.random(in: 0...6_000, using: &generator)
        items.append(
            item(name.kind, name.text, Int64.random(in: 1...9, using: &generator), used: age, needs: needs))
    }

    func outcome() throws -> Outcome { try plan(items, keeping: kept, target) }
}

@Suite struct `Plans of cleaning of any store` {
    private static let seeds = Seeds.all

    @Test func `never take a kept item, and are whole at every moment`() throws {
        for seed in Self.seeds {
            let store = RandomStore(seed: seed)
            var left = Dictionary(uniqueKeysWithValues: store.items.map { ($0.name, $0) })
            for item in try store.outcome().items {
                #expect(left.removeValue(forKey: item.name) != nil, "seed \(seed): \(item.name) is taken twice")
                let bereft = left.values.filter { $0.needs.contains(item.name) }
                #expect(bereft.isEmpty, "seed \(seed): \(item.name) goes before \(bereft.map(\.name))")
                #expect(store.kept[item.name] == nil && store.target.kinds.contains(item.name.kind), "seed \(seed)")
                #expect(item.lastUse <= now - store.target.recentSeconds, "seed \(seed)")
            }
        }
    }

    @Test func `free enough or all that may go, and no group too many`() throws {
        for seed in Self.seeds {
            let store = RandomStore(seed: seed)
            let plan = try store.outcome()
            let wanted = store.target.bytesToFree(of: store.items.reduce(0) { $0 + $1.byteCount })
            #expect(plan.shortfall == max(0, wanted - plan.freed), "seed \(seed)")
            if plan.shortfall > 0 {
                let rules = KeepRules(target: store.target, now: now, kept: store.kept)
                var stays = Set(store.items.filter { rules.reason(for: $0) != nil }.map(\.name))
                for _ in 0..<3 { stays.formUnion(store.items.filter { stays.contains($0.name) }.flatMap(\.needs)) }
                let may = store.items.map(\.name).filter { !$0.kind.isAttached && !stays.contains($0) }
                #expect(
                    Set(plan.items.map(\.name)).isSuperset(of: may), "seed \(seed): something could go, and did not")
            }
            if store.target.ageMax == nil, let last = plan.groups.last, plan.freed > wanted, wanted > 0 {
                let isUseless = last.count == 1 && last[0].name.kind.isAttached
                #expect(isUseless || plan.freed - last.reduce(0) { $0 + $1.byteCount } < wanted, "seed \(seed)")
            }
        }
    }

    @Test func `go from the least recently used on`() throws {
        for seed in Self.seeds {
            let store = RandomStore(seed: seed)
            // Without needs the order is that of the uses alone.
            let items = store.items.map { StoredItem($0.name, byteCount: $0.byteCount, lastUse: $0.lastUse) }
            var target = store.target
            target.ageMax = nil
            let taken = try plan(items, keeping: store.kept, target).items
            let uses = taken.map(\.lastUse)
            #expect(uses == uses.sorted(), "seed \(seed)")
            let may = items.filter {
                store.kept[$0.name] == nil && target.kinds.contains($0.name.kind) && !$0.name.kind.isAttached
                    && $0.lastUse <= now - target.recentSeconds
            }
            let oldestLeft = may.filter { !taken.map(\.name).contains($0.name) }.map(\.lastUse).min() ?? .max
            #expect(uses.last ?? .min <= oldestLeft, "seed \(seed)")
        }
    }
}
