// A build's side of the protocol with cleanup: it avoids marked stages, and pins and checks those that it
// ends with.
import Digests
import Registry
import Synchronization
import Tasks

/// Pins keep a running cleanup from deleting a build's stages. A cleanup writes its marks and then reads the pins; a
/// build writes its pin and then reads the marks. So at least one sees the other, and neither waits for the other
/// (Publishing.md#builds-during-a-cleanup).
final class StagePins: Sendable {
    /// This is an image to pin, given by its tags in the repo.
    struct Image: Sendable {
        /// Its last stage, or its index.
        let tag: String
        let stages: [String]
        /// The digest of each one's manifest. Registries delete by digest, so a mark on that counts for the tag.
        var manifests: [String: String] = [:]
    }

    struct Verdict: Sendable {
        /// The repo's tags at the check.
        let names: [String]
        let deleted: Set<String>
        /// A cleanup may delete them at any time.
        let marked: Set<String>
    }

    private let store: any CleanupTagStore
    private let now: @Sendable () -> Int64
    private let nonce: @Sendable () -> String
    private let clock: any Clock<Duration>
    /// These tags are never overwritten.
    private let contents = Mutex<[CleanupTag: [String]]>([:])

    /// Stages whose manifest is marked, and a stage of each marked index: that has the same tag for the same stages.
    private let avoided = Mutex<Set<String>>([])

    private static let requestsAtOnce = 8

    init(
        _ store: any CleanupTagStore, now: @escaping @Sendable () -> Int64, nonce: @escaping @Sendable () -> String,
        clock: any Clock<Duration>
    ) {
        self.store = store
        self.now = now
        self.nonce = nonce
        self.clock = clock
    }

    /// The stages that a build must not choose, given a listing. No request without a cleanup.
    func marked(in names: [String]) async throws -> Set<String> {
        let marked = try await marks(CleanupTag.active(among: names, at: now())).stages
        return marked.filter { BlobDigest($0) == nil }.union(avoided.withLock { $0 })
    }

    /// Which stages of `images` are lost. No cleanup that began before the call deletes the others. Without one it is one listing.
    ///
    /// - Parameter pin: writes a pin, or returns false if it may not.
    func check(_ images: [Image], pin: (CleanupTag, [String]) async throws -> Bool) async throws -> Verdict {
        let manifests = Dictionary(images.flatMap(\.manifests)) { first, _ in first }
        let verdict = try await check(Set(images.flatMap { $0.stages + [$0.tag] }), manifests, pin)
        for image in images where verdict.marked.contains(image.tag) && verdict.marked.isDisjoint(with: image.stages) {
            avoided.withLock { $0.formUnion(image.stages.suffix(1)) }
        }
        return verdict
    }

    private func check(
        _ stages: Set<String>, _ manifests: [String: String], _ pin: (CleanupTag, [String]) async throws -> Bool
    ) async throws -> Verdict {
        var pins: [CleanupID: [CleanupTag]] = [:]
        var backoff = ListingBackoff(clock)
        var pages = try await store.listing()
        // Cleanups that begin after this listing began after the build's check.
        let runs = Set(CleanupTag.active(among: pages.names, at: now()).filter { $0.kind == .run }.map(\.run))
        for run in runs.sorted() {
            for part in CleanupTag.parts(of: stages) {
                let tag = CleanupTag(run, .pin(CleanupTag.word(nonce())))
                if try await pin(tag, part) { pins[run, default: []].append(tag) }
            }
        }
        while true {
            if !runs.isEmpty { pages = try await store.listing() }
            let active = CleanupTag.active(among: pages.names, at: now())
            // A listing without this build's pin may lack marks that were written before the pin, too.
            let isCurrent = pins.allSatisfy { run, tags in
                !active.contains(CleanupTag(run, .run)) || tags.allSatisfy(active.contains)
            }
            guard isCurrent else {
                try await backoff.wait(for: "this build's pin")
                continue
            }
            let (marked, areAllRead) = try await marks(active)
            // The stages must be listed after the marks were seen to be absent: a cleanup removes them when it has ended.
            let isInOrder = pages.pageCount <= 1 || Self.isLexical(pages.names)
            let names = areAllRead && isInOrder ? pages.names : try await store.listing().names
            // A listing that lags can still show the stages that a cleanup deleted before it removed its mark.
            let deleted = try await missing(areAllRead ? stages.subtracting(names) : stages)
            let twins = manifests.filter { marked.contains($0.value) && !marked.contains($0.key) }.keys
            avoided.withLock { $0.formUnion(twins) }
            let lost = stages.intersection(marked).union(twins)
            return Verdict(names: names, deleted: deleted, marked: lost.subtracting(deleted))
        }
    }

    /// A stage that was just published may not be listed yet.
    private func missing(_ unlisted: Set<String>) async throws -> Set<String> {
        let found = try await mapBounded(unlisted.sorted(), atOnce: Self.requestsAtOnce) { [store] in
            try await store.exists($0) ? nil : $0
        }
        return Set(found.compactMap { $0 })
    }

    /// The distribution specification allows both orders.
    private static func isLexical(_ names: [String]) -> Bool {
        let pairs = zip(names, names.dropFirst())
        return pairs.allSatisfy { $0 <= $1 } || pairs.allSatisfy { $0.lowercased() <= $1.lowercased() }
    }

    /// A mark that can't be read is still being written, and its cleanup reads the pins later; or its cleanup has ended.
    private func marks(_ tags: [CleanupTag]) async throws -> (stages: Set<String>, areAllRead: Bool) {
        var marked: [CleanupID: Set<String>] = [:]
        var spared: [CleanupID: Set<String>] = [:]
        var areAllRead = true
        for tag in tags {
            switch tag.kind {
            case .mark:
                let stages = try await read(tag)
                marked[tag.run, default: []].formUnion(stages ?? [])
                if stages == nil { areAllRead = false }
            case .spare: spared[tag.run, default: []].formUnion(try await read(tag) ?? [])
            case .run, .pin, .done: break
            }
        }
        return (Set(marked.flatMap { $0.value.subtracting(spared[$0.key] ?? []) }), areAllRead)
    }

    private func read(_ tag: CleanupTag) async throws -> [String]? {
        if let known = contents.withLock({ $0[tag] }) { return known }
        let stages = try await store.stages(at: tag)
        contents.withLock { $0[tag] = stages }
        return stages
    }
}
