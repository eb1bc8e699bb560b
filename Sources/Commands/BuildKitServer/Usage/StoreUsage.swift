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
        (self.store, self.coversBuildCache) = (store, coversBuildCache)
    }

    func list(for caller: String, over stream: any GRPCStream) async throws {
        let filter = try await stream.receive(DiskUsageRequest.self).filter
        let found = try await filter.select(records(of: caller), now: Clock.seconds)
        let largest = found.sorted { $0.item.byteCount > $1.item.byteCount }.prefix(Self.recordsMax)
        try await stream.send(ProtoWriter.message { for record in largest { $0.message(1, record.write) } })
    }

    func prune(for caller: String, over stream: any GRPCStream) async throws {
        let request = try await stream.receive(PruneRequest.self)
        let victims = try await request.victims(in: records(of: caller), freeBytes: store.freeBytes, now: Clock.seconds)
        guard !victims.isEmpty else { return }
        let freed = try await clean(removing: Set(victims.map(\.item.name))).freedNames
        for record in victims where freed.contains(record.item.name) {
            try await stream.send(ProtoWriter.message(record.write))
        }
    }

    private func records(of caller: String) async throws -> [UsageRecord] {
        let report = try await clean(removing: nil)
        let home = InputCopies(store).home(of: caller)
        return (report.items ?? []).compactMap { item in
            let path = store.root.appending(item.name.text)
            guard coversBuildCache || path.starts(with: home) else { return nil }
            return UsageRecord(
                item: item, description: "\(item.name.kind) \(path.lastComponent?.string ?? "")",
                isInUse: !report.freedNames.contains(item.name))
        }
    }

    /// - Parameter names: nil only finds out what could go.
    @concurrent private func clean(removing names: Set<ItemName>?) async throws -> CleaningReport {
        let request = CleaningRequest(
            evicting: names, kinds: coversBuildCache ? CleaningTarget.usual.union([.cache]) : [.clone])
        return try await withTaskExecutorPreference(thread) {
            let (cleaning, deadline) = (StoreCleaning(store, caches: []), ContinuousClock.now + Self.busyTimeMax)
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
