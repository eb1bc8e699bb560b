// A repo for builds and cleanups: requests take time, listings lag and come in pages, and a tag is listed before it is read.
import Digests
import Images
import MeshSimulation
import Publishing
import Registry
import RegistryCleanup
import Synchronization

final class SimulatedCleanupRepo: CleanupTagStore {
    /// One life of a tag. Times are unix milliseconds.
    struct Entry {
        let tag: String
        let labels: [String: String]
        /// Those of a cleanup's tag, or an index's platforms.
        let stages: [String]
        let created: Int64
        var isReadable = true
        var deleted = Int64.max
        var deleter: CleanupID?
    }

    let world: SimulatedWorld
    let repos: CleanupRepos
    /// Milliseconds.
    let lag: Int64
    private let pageSize: Int
    /// Otherwise tags are listed in the order of their creation.
    private let isLexical: Bool
    private let entries = Mutex<[Entry]>([])

    init(_ world: SimulatedWorld) throws {
        self.world = world
        repos = CleanupRepos(primary: try RepositoryName("registry.test/shop"))
        lag = world.chance(25) ? Int64(world.below(1_500)) : 0
        pageSize = world.chance(50) ? 1_000 : 4 + world.below(12)
        isLexical = world.chance(70)
    }

    /// The present life of a tag, or its last one.
    func entry(_ tag: String) -> Entry? { entries.withLock { $0.last { $0.tag == tag } } }

    var present: [String] { entries.withLock { $0.filter { $0.deleted == .max }.map(\.tag) } }

    static func digest(of tag: String) -> BlobDigest { BlobDigest(of: Array(tag.utf8)) }

    /// Most requests are quick, and a few take as long as a whole cleanup.
    func delay() async throws {
        try await world.clock.sleep(for: .milliseconds(1 + world.below(world.chance(2) ? 4_000 : 20)))
    }

    func read(_ tag: String) async throws -> Entry? {
        try await delay()
        let found = entry(tag).flatMap { $0.deleted == .max && $0.isReadable ? $0 : nil }
        try await delay()
        return found
    }

    func add(_ entry: Entry) {
        entries.withLock { all in
            if !all.contains(where: { $0.tag == entry.tag && $0.deleted == .max }) { all.append(entry) }
        }
    }

    func write(_ tag: String, labels: [String: String] = [:], stages: [String] = []) async throws {
        try await delay()
        add(Entry(tag: tag, labels: labels, stages: stages, created: world.milliseconds, isReadable: false))
        // The registry finishes the write even if its client is killed.
        try? await delay()
        update(tag) { $0.isReadable = true }
        try await delay()
    }

    func remove(_ tag: String, by run: CleanupID) {
        update(tag) {
            $0.deleted = world.milliseconds
            $0.deleter = run
        }
    }

    private func update(_ tag: String, _ change: (inout Entry) -> Void) {
        entries.withLock { all in
            if let index = all.lastIndex(where: { $0.tag == tag && $0.deleted == .max }) { change(&all[index]) }
        }
    }

    func listing() async throws -> TagPages {
        var (names, pageCount, last) = ([String](), 0, (position: -1, tag: ""))
        while true {
            try await delay()
            let moment = world.milliseconds - lag
            var rest = entries.withLock { Array($0.enumerated()) }.filter { position, entry in
                entry.created <= moment && moment < entry.deleted
                    && (isLexical ? entry.tag > last.tag : position > last.position)
            }
            if isLexical { rest.sort { $0.element.tag < $1.element.tag } }
            let page = rest.prefix(pageSize)
            names += page.map(\.element.tag)
            if let end = page.last {
                last = (end.offset, end.element.tag)
                pageCount = pageCount + 1
            }
            guard rest.count <= pageSize else { continue }
            try await delay()
            return TagPages(names: names, pageCount: pageCount)
        }
    }

    func exists(_ tag: String) async throws -> Bool { try await read(tag) != nil }
    func put(_ tag: CleanupTag, stages: [String]) async throws { try await write(tag.description, stages: stages) }
    func stages(at tag: CleanupTag) async throws -> [String]? { try await read(tag.description)?.stages }

    func inventory() async throws -> Inventory {
        let names = try await listing().names.filter { CleanupTag($0) == nil }
        try await delay()
        var contents = RepoInventory()
        for entry in names.compactMap(entry) where entry.deleted == .max {
            let digest = Self.digest(of: entry.tag)
            contents.tags[entry.tag] = TaggedManifest(tag: entry.tag, digest: digest, labels: entry.labels)
            if !entry.stages.isEmpty { contents.indexes[digest] = entry.stages.map(Self.digest) }
        }
        var inventory = Inventory(repos)
        inventory[repos.primary] = contents
        return inventory
    }
}
