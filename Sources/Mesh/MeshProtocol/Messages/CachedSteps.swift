// A lookup of cached steps on another host, and its answer.
package import Digests
package import RPC
package import Stages

package struct StepQuery: Hashable, Sendable {
    package let steps: [StageDigest]
    /// `CachePartition.name` of the build that asks.
    package let partition: String
    /// A node that does not know its fields reports nothing of them.
    package let caches: CacheMountQuery
    /// The node looks in its remote cache instead of its store.
    package var asksRemoteCache = false
    /// With `asksRemoteCache`, the node fetches the layers too, and answers with the steps that it has then. A client that
    /// is asked sends them to the node.
    package var restores = false
    /// With `asksRemoteCache`: the node has answered this build before, so its listing of the cache is recent enough.
    package var isRepeated = false

    package init(steps: [StageDigest], partition: String, caches: CacheMountQuery = CacheMountQuery()) {
        self.caches = caches
        self.steps = steps
        self.partition = partition
    }
}

/// Decoding checks no signature. Whoever uses a record must do that.
package struct CachedSteps: Hashable, Sendable {
    package let steps: [StageDigest: StepRecord]
    package let caches: CacheMountReport
    /// From a remote cache: its repository, and the gzip blobs in which that has the steps' layers.
    package var repository = ""
    package var blobs: [LayerBlob] = []
    /// The node could not read its remote cache.
    package var hasFailed = false

    package init(steps: [StageDigest: StepRecord], caches: CacheMountReport = CacheMountReport()) {
        self.steps = steps
        self.caches = caches
    }
}

extension StepQuery: Message {
    package func write(to fields: inout FieldWriter) {
        fields.digests(1, steps)
        fields.text(2, partition)
        fields.messages(3, caches.uses)
        fields.messages(4, caches.items)
        fields.flag(5, asksRemoteCache)
        fields.flag(6, restores)
        fields.flag(7, isRepeated)
    }

    package init(from fields: inout FieldReader) throws(MessageError) {
        steps = try fields.stageDigests(1, "steps")
        partition = try fields.text(2, "partition", max: CachePartition.bytesMax)
        caches = CacheMountQuery(
            uses: try fields.messages(3, "caches", max: CacheMountUse.countMax),
            items: try fields.messages(4, "cacheItems", max: CacheMountNeed.countMax))
        asksRemoteCache = try fields.flag(5, "asksRemoteCache")
        restores = try fields.flag(6, "restores")
        isRepeated = try fields.flag(7, "isRepeated")
    }
}

/// The statement is not part of the message: `CachedSteps` sends each certificate once.
extension StepRecord: Message {
    package func write(to fields: inout FieldWriter) {
        fields.message(1, layer)
        if case .chain(let chain) = base {
            fields.group(2) { $0.digest(1, chain) }
        }
        fields.messages(3, sources.map(SourceChain.init))
        fields.count(4, refreshedAt)
        fields.digest(5, cacheWrite)
        fields.count(6, createdAt ?? 0)
        fields.digests(7, keys)
        taint.write(to: &fields, at: 8)
    }

    package init(from fields: inout FieldReader) throws(MessageError) {
        let layer: LayerID? = try fields.optionalMessage(1, "layer")
        let hasChain = try fields.nextTag() == 2
        let base: StepBase =
            !hasChain
            ? .anything
            : try fields.group(2, "chain") { fields throws(MessageError) in
                .chain(try fields.optionalBlobDigest(1, "digest"))
            }
        let sources: [SourceChain] = try fields.messages(3, "sources")
        self.init(
            layer: layer, on: base, reading: sources.map(\.chain), refreshedAt: try fields.count(4, "refreshedAt"))
        cacheWrite = try fields.optionalBlobDigest(5, "cacheWrite")
        let created: Int64 = try fields.count(6, "createdAt")
        createdAt = Self.creationTime(created)
        keys = Array(try fields.stageDigests(7, "keys").prefix(Self.keysMax))
        taint = try StepTaint(from: &fields, at: 8)
    }
}

/// It takes the fields `tag` and `tag + 1` of another message.
extension StepTaint {
    /// The default taint writes nothing.
    func write(to fields: inout FieldWriter, at tag: Int) {
        fields.count(tag, audience.rawValue)
        fields.texts(tag + 1, actors)
    }

    /// An audience that only a later version knows counts as the narrowest.
    init(from fields: inout FieldReader, at tag: Int) throws(MessageError) {
        let audience = StepAudience(rawValue: try fields.count(tag, "audience")) ?? .scope
        self.init(audience: audience, actors: try fields.texts(tag + 1, "actors", max: Self.actorsMax))
    }
}

/// The layers of a stage that a step read; nil for none.
private struct SourceChain: Message {
    let chain: BlobDigest?

    init(_ chain: BlobDigest?) { self.chain = chain }

    func write(to fields: inout FieldWriter) { fields.digest(1, chain) }

    init(from fields: inout FieldReader) throws(MessageError) {
        chain = try fields.optionalBlobDigest(1, "chain")
    }
}

/// A record with its key, and the index of its signer's certificate.
private struct KeyedStepRecord: Message {
    let digest: StageDigest
    let step: StepRecord
    let statement: StepSignature?
    let place: Int

    init(_ digest: StageDigest, _ record: StepRecord, _ place: Int) {
        self.digest = digest
        step = record
        statement = record.statement
        self.place = place
    }

    func write(to fields: inout FieldWriter) {
        fields.digest(1, digest)
        fields.message(2, step)
        guard let statement else { return }
        fields.group(3) { fields in
            fields.count(1, place)
            statement.writeWords(to: &fields)
        }
    }

    init(from fields: inout FieldReader) throws(MessageError) {
        digest = try fields.stageDigest(1, "digest")
        step = try fields.message(2, "step")
        guard try fields.nextTag() == 3 else {
            statement = nil
            place = 0
            return
        }
        (statement, place) = try fields.group(3, "statement") { fields throws(MessageError) in
            let place = try fields.count(1, "place", as: Int.self)
            return (try StepSignature(wordsOf: [], from: &fields), place)
        }
    }
}

extension CachedSteps: Message {
    package func write(to fields: inout FieldWriter) {
        var places: [[UInt8]: Int] = [:]
        var certificates: [[UInt8]] = []
        var named: [KeyedStepRecord] = []
        for (digest, record) in steps.sorted(by: { $0.key < $1.key }) {
            var place = 0
            if let certificate = record.statement?.certificate {
                place = places[certificate, default: certificates.count]
                if place == certificates.count { certificates.append(certificate) }
                places[certificate] = place
            }
            named.append(KeyedStepRecord(digest, record, place))
        }
        fields.messages(1, named)
        for certificate in certificates { fields.data(2, present: certificate) }
        fields.warmCaches(3, caches.warmth)
        fields.messages(4, caches.items)
        fields.text(5, repository)
        fields.messages(6, blobs)
        fields.flag(7, hasFailed)
    }

    package init(from fields: inout FieldReader) throws(MessageError) {
        let named: [KeyedStepRecord] = try fields.messages(1, "steps")
        let certificates = try fields.datas(2, "certificates", max: StepSignature.certificateBytesMax)
        var steps: [StageDigest: StepRecord] = [:]
        for named in named {
            var statement: StepSignature?
            if let words = named.statement {
                guard certificates.indices.contains(named.place) else { throw MessageError("certificates", .missing) }
                statement = words.by(certificates[named.place])
            }
            guard steps.updateValue(named.step.signed(statement), forKey: named.digest) == nil else {
                throw MessageError("steps", .repeated)
            }
        }
        self.steps = steps
        caches = CacheMountReport(
            warmth: try fields.warmCaches(3, "caches"),
            items: try fields.messages(4, "cacheItems", max: CacheMountNeed.countMax))
        repository = try fields.text(5, "repository")
        blobs = try fields.messages(6, "blobs")
        hasFailed = try fields.flag(7, "hasFailed")
    }
}

// MARK: Statements

extension StepSignature: Message {
    package func write(to fields: inout FieldWriter) {
        fields.data(1, certificate)
        writeWords(to: &fields)
    }

    package init(from fields: inout FieldReader) throws(MessageError) {
        let certificate = try fields.data(1, "certificate", max: Self.certificateBytesMax)
        try self.init(wordsOf: certificate, from: &fields)
    }

    /// All but the certificate.
    fileprivate func writeWords(to fields: inout FieldWriter) {
        fields.text(2, partition)
        fields.count(3, madeAt)
        fields.data(4, signature)
    }

    fileprivate init(wordsOf certificate: [UInt8], from fields: inout FieldReader) throws(MessageError) {
        self.init(
            certificate: certificate, partition: try fields.text(2, "partition", max: CachePartition.bytesMax),
            madeAt: try fields.count(3, "madeAt"),
            signature: try fields.data(4, "signature", max: Self.signatureBytesMax))
    }

    fileprivate func by(_ certificate: [UInt8]) -> StepSignature {
        StepSignature(certificate: certificate, partition: partition, madeAt: madeAt, signature: signature)
    }
}
