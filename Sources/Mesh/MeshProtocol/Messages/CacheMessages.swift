// The parts of `StepQuery` and `CachedSteps` about cache mounts, and what a step needs of them.
package import Digests
package import RPC
package import Stages

extension CacheMountUse: Message {
    package func write(to fields: inout FieldWriter) {
        fields.digest(1, cache)
        fields.digest(2, step)
    }

    package init(from fields: inout FieldReader) throws(MessageError) {
        self.init(cache: try fields.blobDigest(1, "cache"), step: try fields.blobDigest(2, "step"))
    }
}

extension FieldWriter {
    /// Sorted, so that equal answers have equal bytes.
    mutating func warmCaches(_ tag: Int, _ caches: [CacheMountUse: CacheMountWarmth]) {
        let sorted = caches.sorted { ($0.key.cache.hex, $0.key.step.hex) < ($1.key.cache.hex, $1.key.step.hex) }
        messages(tag, sorted.map { WarmCacheMount($0.key, $0.value) })
    }
}

extension FieldReader {
    mutating func warmCaches(_ tag: Int, _ name: String) throws(MessageError) -> [CacheMountUse: CacheMountWarmth] {
        var caches: [CacheMountUse: CacheMountWarmth] = [:]
        for cache in try messages(tag, name, as: WarmCacheMount.self, max: CacheMountUse.countMax) {
            guard caches.updateValue(cache.warmth, forKey: cache.use) == nil else {
                throw MessageError(name, .repeated)
            }
        }
        return caches
    }
}

private struct WarmCacheMount: Message {
    let use: CacheMountUse
    let warmth: CacheMountWarmth

    init(_ use: CacheMountUse, _ warmth: CacheMountWarmth) {
        self.use = use
        self.warmth = warmth
    }

    func write(to fields: inout FieldWriter) {
        fields.message(1, use)
        fields.count(2, present: warmth.idle)
        fields.count(3, present: warmth.coldRun)
        fields.count(4, present: warmth.warmRun)
    }

    init(from fields: inout FieldReader) throws(MessageError) {
        use = try fields.message(1, "use")
        warmth = CacheMountWarmth(
            idle: try fields.optionalCount(2, "idle"), coldRun: try fields.optionalCount(3, "coldRun"),
            warmRun: try fields.optionalCount(4, "warmRun"))
    }
}

// MARK: Copies

extension CacheMountWrite: Message {
    package func write(to fields: inout FieldWriter) {
        fields.digest(1, id)
        fields.count(2, present: untrackedAt)
    }

    package init(from fields: inout FieldReader) throws(MessageError) {
        self.init(id: try fields.blobDigest(1, "id"), untrackedAt: try fields.optionalCount(2, "untrackedAt"))
    }
}

extension CacheMountNeed: Message {
    package func write(to fields: inout FieldWriter) {
        fields.digest(1, cache)
        fields.messages(2, writes)
        fields.count(3, generation)
        fields.count(4, fallback.rawValue)
        fields.texts(5, holders)
        fields.count(6, patience)
        fields.flag(7, keepsSpare)
        fields.message(8, job == .unknown ? nil : job)
        fields.count(9, onOverwrite.rawValue)
        fields.count(10, saving)
        fields.flag(11, hasPartners)
    }

    package init(from fields: inout FieldReader) throws(MessageError) {
        self.init(
            cache: try fields.blobDigest(1, "cache"), writes: try fields.messages(2, "writes", max: Self.countMax),
            generation: try fields.count(3, "generation"))
        fallback = Fallback(rawValue: try fields.count(4, "fallback")) ?? .none
        holders = Array(try fields.texts(5, "holders").prefix(Self.holdersMax))
        patience = try fields.count(6, "patience")
        keepsSpare = try fields.flag(7, "keepsSpare")
        job = try fields.optionalMessage(8, "job") ?? .unknown
        onOverwrite = OnOverwrite(rawValue: try fields.count(9, "onOverwrite")) ?? .fallBack
        saving = try fields.count(10, "saving")
        hasPartners = try fields.flag(11, "hasPartners")
    }
}

extension CacheMountJob: Message {
    package func write(to fields: inout FieldWriter) {
        fields.digest(1, build)
        fields.digest(2, image)
        fields.text(3, platform)
        fields.flag(4, hasReaders)
        fields.count(5, protection.rawValue)
        fields.digest(6, owner)
    }

    package init(from fields: inout FieldReader) throws(MessageError) {
        self.init(
            build: try fields.blobDigest(1, "build"), image: try fields.blobDigest(2, "image"),
            platform: try fields.text(3, "platform", max: 256))
        hasReaders = try fields.flag(4, "hasReaders")
        protection = Protection(rawValue: try fields.count(5, "protection")) ?? .image
        owner = try fields.blobDigest(6, "owner")
    }
}

extension CacheMountQuery.Item: Message {
    package func write(to fields: inout FieldWriter) {
        fields.digest(1, cache)
        fields.digests(2, writes)
        fields.count(3, generation)
        fields.digest(4, alias)
        fields.message(5, job == .unknown ? nil : job)
        fields.flag(6, endsReservations)
    }

    package init(from fields: inout FieldReader) throws(MessageError) {
        self.init(
            cache: try fields.blobDigest(1, "cache"), writes: try fields.blobDigests(2, "writes"),
            generation: try fields.count(3, "generation"), alias: try fields.optionalBlobDigest(4, "alias"))
        job = try fields.optionalMessage(5, "job") ?? .unknown
        endsReservations = try fields.flag(6, "endsReservations")
    }
}

extension CacheMountReport.Item: Message {
    /// A cache with `from=` has copies for each content of that source.
    private static let copiesMax = 1_024

    package func write(to fields: inout FieldWriter) {
        fields.digest(1, cache)
        fields.count(2, generation)
        fields.messages(3, copies)
    }

    package init(from fields: inout FieldReader) throws(MessageError) {
        self.init(
            cache: try fields.blobDigest(1, "cache"), generation: try fields.count(2, "generation"),
            copies: try fields.messages(3, "copies", max: Self.copiesMax))
    }
}

extension CacheMountCopy: Message {
    package func write(to fields: inout FieldWriter) {
        fields.digests(1, writes)
        fields.digests(2, missing)
        fields.count(3, generation)
        fields.count(4, present: untrackedUntil)
        fields.count(5, moveTime)
        fields.digests(6, (writes + missing).filter { overwritten[$0] != nil })
        fields.digests(7, (writes + missing).compactMap { overwritten[$0] })
    }

    package init(from fields: inout FieldReader) throws(MessageError) {
        self.init(
            writes: try fields.blobDigests(1, "writes"), missing: try fields.blobDigests(2, "missing"),
            generation: try fields.count(3, "generation"))
        untrackedUntil = try fields.optionalCount(4, "untrackedUntil")
        moveTime = try fields.count(5, "moveTime")
        let lost = try fields.blobDigests(6, "overwritten")
        let jobs = try fields.blobDigests(7, "overwrittenBy")
        for (write, job) in zip(lost, jobs) { noteOverwritten(write, by: job) }
    }
}

/// The first frame of a node's request for a copy, and of its offer of one (MeshInternals.md#moving-cache-mounts).
package struct CacheMountTransfer: Message, Hashable, Sendable {
    package let partition: String
    package let directory: BlobDigest
    package let need: CacheMountNeed
    /// In an offer: when steps used the cache and how long they took, as the store has it.
    package let history: [UInt8]

    package static let bytesMax = 256 << 10

    package init(partition: String, directory: BlobDigest, need: CacheMountNeed, history: [UInt8] = []) {
        self.partition = partition
        self.directory = directory
        self.need = need
        self.history = history
    }

    package func write(to fields: inout FieldWriter) {
        fields.text(1, partition)
        fields.digest(2, directory)
        fields.message(3, need)
        fields.data(4, history)
    }

    package init(from fields: inout FieldReader) throws(MessageError) {
        self.init(
            partition: try fields.text(1, "partition", max: CachePartition.bytesMax),
            directory: try fields.blobDigest(2, "directory"), need: try fields.message(3, "need"),
            history: try fields.data(4, "history", max: Self.bytesMax))
    }
}
