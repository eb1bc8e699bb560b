// Answers `buildx du` and `prune` with the part of the server's store that is the caller's alone.

import BlobStore
import CommandSupport
import GRPC
import Linux
import NodeDaemon
import SystemPackage

struct StoreUsage: Sendable {
    /// For another cleaning of the store to end.
    private static let busyTimeMax = Duration.seconds(120)
    /// Keeps the answer of `du` within one gRPC message. The largest are listed.
    private static let recordsMax = 50_000

    private let store: Store
    private let coversBuildCache: Bool
    /// Requests wait for each other, and take no thread from builds.
    private let thread = BlockingThreads(count: 1)

    /// - Parameter coversBuildCache: the server's user is its only caller, and no mesh shares the cache.
    init(_ store: Store, coversBuildCache: Bool) {
        self.store = store
        self.coversBuildCache = coversBuildCache
    }

    func list(for caller: String, over stream: any GRPCStream) async throws {
        let filter = try await stream.receive(DiskUsageRequest.self).filter
        let found = try await filter.select(records(of: caller), now: Clock.seconds)
        let largest = found.sorted { $0.byteCount > $1.byteCount }.prefix(Self.recordsMax)
        try await stream.send(ProtoWriter.message { for record in largest { $0.message(1, record.write) } })
    }

    func prune(for caller: String, over stream: any GRPCStream) async throws {
        let request = try await stream.receive(PruneRequest.self)
        let victims = try await request.victims(in: records(of: caller), freeBytes: store.freeBytes, now: Clock.seconds)
        guard !victims.isEmpty else { return }
        let names = victims.flatMap { [$0.item] + $0.parts }.map(\.name)
        let freed = try await clean(removing: Set(names)).freedNames
        for record in victims where freed.contains(record.item.name) {
            try await stream.send(ProtoWriter.message(record.write))
        }
    }

    private func records(of caller: String) async throws -> [UsageRecord] {
        let report = try await clean(removing: nil)
        let home = InputCopies(store).home(of: caller)
        return Self.grouped(report.items ?? []).compactMap { item, parts in
            let path = store.root.appending(item.name.text)
            guard coversBuildCache || path.starts(with: home) else { return nil }
            return UsageRecord(
                item, parts: parts, description: "\(item.name.kind) \(path.lastComponent?.string ?? "")",
                isInUse: !report.freedNames.contains(item.name))
        }
    }

    /// Each segment and content of listed layers becomes a part of the most recently used layer that needs it.
    private static func grouped(_ items: [StoredItem]) -> [(item: StoredItem, parts: [StoredItem])] {
        var rest = Dictionary(items.map { ($0.name, $0) }) { first, _ in first }
        let layers = items.filter { $0.name.kind == .layer }.sorted { ($0.lastUse, $0.name) > ($1.lastUse, $1.name) }
        let groups = layers.map { layer in
            rest[layer.name] = nil
            let segments = layer.needs.filter { $0.kind == .context }.compactMap { rest.removeValue(forKey: $0) }
            return (layer, segments + segments.flatMap(\.needs).compactMap { rest.removeValue(forKey: $0) })
        }
        return groups + rest.values.map { ($0, []) }
    }

    /// - Parameter names: nil only finds out what could go.
    @concurrent private func clean(removing names: Set<ItemName>?) async throws -> CleaningReport {
        let request = CleaningRequest(
            evicting: names, kinds: coversBuildCache ? CleaningTarget.usual.union([.cache]) : [.clone])
        return try await withTaskExecutorPreference(thread) {
            let cleaning = StoreCleaning(store, caches: [])
            let deadline = ContinuousClock.now + Self.busyTimeMax
            while .now < deadline {
                try Task.checkCancellation()
                if let report = try cleaning.clean(request, checkpoint: { try Task.checkCancellation() }) {
                    return report
                }
            }
            throw GRPCStatus(.unavailable, "another process is cleaning the server's store: retry later")
        }
    }
}
