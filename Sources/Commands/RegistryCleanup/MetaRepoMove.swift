// Moves a repo's service tags to a meta repo, and removes the marker (MetaRepo.md).
import Digests
import Images
package import Publishing
import Registry
import Tasks

/// A migration copies, then writes the marker, then deletes. So at any moment a cleanup that is allowed to run finds every
/// tag, and a second run completes an interrupted one.
package struct MetaRepoMove: Sendable {
    package struct Outcome: Sendable {
        package var copied = 0
        /// The meta repo had these already.
        package var present = 0
        package var deleted = 0
    }

    private let meta: MetaRepo
    private let deleter: VendorDeleters
    private let concurrency: Int

    private static let cleanupTag = "cleanup"

    package init(_ meta: MetaRepo, deleter: VendorDeleters, concurrency: Int) {
        self.meta = meta
        self.concurrency = concurrency
        self.deleter = deleter
    }

    package func migrate(removesSource: Bool) async throws -> Outcome {
        var names = try await meta.primary.tags()
        try await meta.verify(among: names)
        if removesSource, names.contains(where: Self.isServiceTag) {
            try await deleter.authenticate()
            try await deleter.prepare(meta.primary.repository)
        }
        var outcome = Outcome()
        var records: [String: ServiceRecord] = [:]
        try await copy(names.filter(Self.isServiceTag), &records, &outcome)
        try await meta.ensureMarker()
        // Builds without --meta-repo could write until now, and custom tags move.
        names = try await meta.primary.tags()
        try await meta.verify(among: names)
        let late = names.filter { Self.isServiceTag($0) && (records[$0] == nil || TagKind($0) == .customTagMarker) }
        try await copy(late, &records, &outcome)
        outcome.present = records.count - outcome.copied
        if removesSource { outcome.deleted = try await delete(records, among: names) }
        return outcome
    }

    /// Returns the labels of the marker that it has deleted; nil where there was none.
    package func detach() async throws -> [String: String]? {
        switch try await meta.primary.content(of: meta.markerTag) {
        case .nothing: return nil
        case .image: throw Self.occupied(meta.markerTag, of: meta.primary)
        case .record(let marker):
            try await deleter.authenticate()
            try await deleter.deleteMarker(meta.markerTag, of: meta.primary, keeping: marker.labels)
            return marker.labels
        }
    }

    private static func isServiceTag(_ tag: String) -> Bool {
        switch TagKind(tag) {
        case .imageMetadata, .managedImage, .customTagMarker: true
        default: tag == cleanupTag
        }
    }

    /// Any image may be called `cleanup`.
    private static func isRecord(_ record: ServiceRecord, at tag: String) -> Bool {
        tag != cleanupTag || record.labels["lastcleanuptimestamp"] != nil
    }

    private static func occupied(_ tag: String, of markers: MarkerImages) -> CleanupError {
        CleanupError(
            "\(markers.repository):\(tag) holds an image, and that name is for a service tag: rename the image")
    }

    private func copy(_ tags: [String], _ records: inout [String: ServiceRecord], _ outcome: inout Outcome) async throws
    {
        let tags = Set(tags).sorted()
        let results = try await mapBounded(tags, atOnce: concurrency) { try await copy($0) }
        for case (let tag, let result?) in zip(tags, results) {
            if records.updateValue(result.record, forKey: tag) == nil, result.isWritten { outcome.copied += 1 }
        }
    }

    /// Returns nil unless the tag holds a record. Of two records with different labels the newer one counts, as in a cleanup.
    private func copy(_ tag: String) async throws -> (record: ServiceRecord, isWritten: Bool)? {
        guard case .record(let record) = try await meta.primary.content(of: tag), Self.isRecord(record, at: tag) else {
            return nil
        }
        switch try await meta.markers.content(of: tag) {
        case .nothing: break
        case .record(let held) where Self.isRecord(held, at: tag):
            let mayDiffer = tag == Self.cleanupTag || TagKind(tag) == .customTagMarker
            guard mayDiffer, held.created < record.created else { return (record, false) }
        case .record, .image: throw Self.occupied(tag, of: meta.markers)
        }
        try await meta.markers.put(record, at: tag, from: meta.primary)
        return (record, true)
    }

    /// Registries delete by digest, which takes all tags of a manifest.
    private func delete(_ records: [String: ServiceRecord], among names: [String]) async throws -> Int {
        guard !records.isEmpty else { return 0 }
        let client = meta.primary.client
        let repository = meta.primary.repository
        let others = names.filter { records[$0] == nil && !TagKind($0).isStageOrIndex }
        let shared = Set(
            try await mapBounded(others, atOnce: concurrency) { try await client.digest(at: $0, of: repository) })
        let groups = Dictionary(grouping: records, by: \.value.digest).map { ($0.key, $0.value.map(\.key).sorted()) }
        _ = try await mapBounded(groups, atOnce: concurrency) { digest, tags in
            for tag in tags where try await client.digest(at: tag, of: meta.repository) == nil {
                throw CleanupError("\(meta.repository) does not serve the copy of \(tag), so it stays: migrate again")
            }
            guard shared.contains(digest) else {
                return try await deleter.delete(Deletion(id: .init(repository: repository, digest: digest), tags: tags))
            }
            for tag in tags {
                try await deleter.deleteMarker(tag, of: meta.primary, keeping: records[tag]?.labels ?? [:])
            }
        }
        return records.count
    }
}
