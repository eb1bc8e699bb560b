// The head of a build's record: on the wire, and as nodes store it (MeshInternals.md#build-records).
import Digests
package import RPC

package struct BuildSummary: Hashable, Sendable {
    package enum Outcome: UInt8, CaseIterable, Sendable {
        case running = 1
        case succeeded = 2
        case failed = 3
        case cancelled = 4
        /// Its client stopped reporting. It is `running` again if the client returns.
        case lost = 5

        package var isFinal: Bool { self != .running && self != .lost }
    }

    /// Of each free text.
    package static let textBytesMax = 1 << 10
    /// Nodes keep all summaries in memory.
    private static let imagesMax = 8

    package let owner: String
    package let buildClass: String
    private let nonce: String
    /// A hash of the three above, so that no client can write under the ID of another's build.
    package let id: String
    package var project = ""
    package var commit = ""
    package var repo = ""
    /// Unix milliseconds on the client's clock.
    package var startedAt: Int64 = 0
    package var milliseconds: UInt32 = 0
    package var outcome = Outcome.running
    package var error = ""
    package var cancelledBy = ""
    package var isLogTruncated = false
    package var counts = BuildCounts()
    /// At this moment: stages that run or are being published, and those that are ready and have no slot.
    package var activeStages: UInt32 = 0
    package var queuedStages: UInt32 = 0
    /// As `CertifiedJob` has them; empty without an OIDC login.
    package var job = ""
    package var branch = ""
    /// `CachePartition.scope`, and the repository's path at the login's issuer. Both are empty without a scope.
    package var scope = ""
    package var tenant = ""
    /// The node took `tenant` from the writer's certificate. Otherwise it is what `owner` reports, as a server does.
    package var isTenantVerified = false
    /// The git remote of a build that no server ran.
    package var source = ""
    /// The first of the images that were asked for.
    package var images: [String] = []
    /// Nil unless a server built it.
    package private(set) var origin: BuildOrigin?
    /// Equal for the targets of one bake, and hashed as `id` is. Without an origin it is `id`.
    package private(set) var groupID: String

    package init(owner: String, buildClass: String, nonce: String) {
        self.owner = owner
        self.buildClass = buildClass
        self.nonce = nonce
        id = Self.id(of: [owner, buildClass, nonce])
        groupID = id
    }

    package mutating func setOrigin(_ origin: BuildOrigin) {
        self.origin = origin
        groupID = Self.id(of: [owner, buildClass, origin.command, origin.caller])
    }

    /// Also a valid name for a group of `ShippedRequest`.
    package static func id(of parts: [String]) -> String {
        String(BlobDigest(of: Array(parts.joined(separator: "\0").utf8)).hex.prefix(16))
    }
}

/// Each only grows while a build runs.
package struct BuildCounts: Hashable, Sendable {
    /// Upper bounds of `waits` in seconds; part of the format.
    package static let waitBounds: [Double] = [0.1, 0.5, 1, 5, 15, 60, 300, 900, .infinity]

    package var built: UInt32 = 0
    package var failed: UInt32 = 0
    package var repoHits: UInt32 = 0
    package var stepHits: UInt32 = 0
    package var contentHits: UInt32 = 0
    package var waitMilliseconds: UInt64 = 0
    /// Steps by their time in queues.
    package var waits = [UInt32](repeating: 0, count: waitBounds.count)
    /// The time that all attempts of steps ran on nodes.
    package var slotMilliseconds: UInt64 = 0
    /// Of the uncompressed layers of the steps in `built`.
    package var builtBytes: UInt64 = 0
    /// False in records of weft 0.3.0 and earlier, which lack the two numbers above.
    package var hasUsage = false

    package init() {}

    package var hits: Int { Int(repoHits) + Int(stepHits) + Int(contentHits) }
}

extension BuildSummary: Message {
    package func write(to fields: inout FieldWriter) {
        let texts = [owner, buildClass, nonce, project, commit, repo, error, cancelledBy]
        for (tag, text) in zip(1..., texts) { fields.text(tag, text.cut(toBytes: Self.textBytesMax)) }
        fields.count(9, startedAt)
        fields.count(10, milliseconds)
        fields.count(11, outcome.rawValue)
        fields.flag(12, isLogTruncated)
        fields.message(13, counts)
        fields.count(14, activeStages)
        fields.count(15, queuedStages)
        fields.message(16, origin)
        for (tag, text) in zip(17..., [job, branch, scope, tenant, source]) {
            fields.text(tag, text.cut(toBytes: Self.textBytesMax))
        }
        fields.texts(22, images.prefix(Self.imagesMax).map { $0.cut(toBytes: Self.textBytesMax) })
        fields.flag(23, isTenantVerified)
    }

    package init(from fields: inout FieldReader) throws(MessageError) {
        func text(_ tag: Int, _ name: String) throws(MessageError) -> String {
            try fields.text(tag, name, max: Self.textBytesMax)
        }
        self.init(owner: try text(1, "owner"), buildClass: try text(2, "class"), nonce: try text(3, "nonce"))
        project = try text(4, "project")
        commit = try text(5, "commit")
        repo = try text(6, "repo")
        error = try text(7, "error")
        cancelledBy = try text(8, "cancelledBy")
        startedAt = try fields.count(9, "startedAt")
        guard startedAt < 1 << 43 else { throw MessageError("startedAt", .outOfRange) }
        milliseconds = try fields.count(10, "milliseconds")
        outcome = try fields.choice(11, "outcome")
        isLogTruncated = try fields.flag(12, "isLogTruncated")
        counts = try fields.message(13, "counts")
        activeStages = try fields.count(14, "active")
        queuedStages = try fields.count(15, "queued")
        if let origin: BuildOrigin = try fields.optionalMessage(16, "origin") { setOrigin(origin) }
        job = try text(17, "job")
        branch = try text(18, "branch")
        scope = try text(19, "scope")
        tenant = try text(20, "tenant")
        source = try text(21, "source")
        images = try fields.texts(22, "images", max: Self.imagesMax).map { $0.cut(toBytes: Self.textBytesMax) }
        isTenantVerified = try fields.flag(23, "isTenantVerified")
    }
}

extension BuildCounts: Message {
    package func write(to fields: inout FieldWriter) {
        for (tag, count) in zip(1..., [built, failed, repoHits, stepHits, contentHits]) { fields.count(tag, count) }
        fields.count(6, waitMilliseconds)
        for (tag, count) in zip(7..., waits) { fields.count(tag, count) }
        fields.count(16, slotMilliseconds)
        fields.count(17, builtBytes)
        fields.flag(18, hasUsage)
    }

    package init(from fields: inout FieldReader) throws(MessageError) {
        built = try fields.count(1, "built")
        failed = try fields.count(2, "failed")
        repoHits = try fields.count(3, "repoHits")
        stepHits = try fields.count(4, "stepHits")
        contentHits = try fields.count(5, "contentHits")
        waitMilliseconds = try fields.count(6, "waitMilliseconds")
        for index in waits.indices { waits[index] = try fields.count(7 + index, "waits") }
        slotMilliseconds = try fields.count(16, "slotMilliseconds")
        builtBytes = try fields.count(17, "builtBytes")
        hasUsage = try fields.flag(18, "hasUsage")
    }
}
