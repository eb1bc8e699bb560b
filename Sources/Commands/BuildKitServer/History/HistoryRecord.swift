// One build as `buildx history` shows it; field numbers are those of BuildKit's control.proto.
import Digests
import DockerOutputs
import GRPC
import Images

struct HistoryRecord: Sendable {
    struct StepCounts: Sendable {
        var total = 0
        var completed = 0
        var cached = 0
    }

    /// What the record names by a descriptor, and the client reads through containerd's content API.
    struct Blob: Sendable {
        let mediaType: String
        let bytes: [UInt8]
        let digest: BlobDigest
        let annotations: [String: String]

        init(_ bytes: [UInt8], mediaType: String, annotations: [String: String] = [:]) {
            self.mediaType = mediaType
            self.bytes = bytes
            self.annotations = annotations
            digest = BlobDigest(of: bytes)
        }

        fileprivate func write(to descriptor: inout ProtoWriter) {
            descriptor.text(1, mediaType)
            descriptor.text(2, digest.description)
            descriptor.number(3, Int64(bytes.count))
            descriptor.map(5, annotations)
        }
    }

    /// An estimate of what a record takes in memory beside its texts and blobs.
    private static let overheadBytes = 1 << 10

    let ref: String
    /// Unix milliseconds, as `completedAt`.
    let createdAt: Int64
    var completedAt: Int64?
    var attributes: [String: String] = [:]
    var exporterTypes: [String] = []
    var failure: GRPCStatus?
    var response: [String: String] = [:]
    var steps = StepCounts()
    /// Another server ran the build, or this one before a restart.
    var isFromMesh = false
    private(set) var log: HistoryLog?
    private var logBlob: Blob?
    private var provenance: [(platform: Platform?, blob: Blob)] = []

    init(ref: String, createdAt: Int64) {
        self.ref = ref
        self.createdAt = createdAt
    }

    mutating func setLog(_ log: HistoryLog) {
        self.log = log
        logBlob = Blob(log.bytes, mediaType: HistoryLog.mediaType)
    }

    mutating func setProvenance(_ predicates: [RecordedProvenance.Predicate]) {
        provenance = predicates.map {
            let annotations = ["in-toto.io/predicate-type": $0.type]
            return ($0.platform, Blob($0.bytes, mediaType: "application/vnd.in-toto+json", annotations: annotations))
        }
    }

    var blobs: [Blob] { [logBlob].compactMap(\.self) + provenance.map(\.blob) }

    var byteCount: Int {
        let texts =
            [attributes, response].flatMap { $0.flatMap { [$0.key, $0.value] } } + exporterTypes + [
                ref, failure?.message ?? "",
            ]
        return Self.overheadBytes + texts.reduce(0) { $0 + MemoryLayout<String>.size + $1.utf8.count }
            + blobs.reduce(0) { $0 + $1.bytes.count }
    }

    /// A `BuildHistoryEvent`: STARTED, which is 0, or COMPLETE.
    var event: [UInt8] {
        ProtoWriter.message { event in
            event.flag(1, completedAt != nil)
            event.message(2, write)
        }
    }

    private func write(to record: inout ProtoWriter) {
        record.text(1, ref)
        record.text(2, "dockerfile.v0")
        record.map(3, attributes)
        for type in exporterTypes { record.message(4) { $0.text(1, type) } }
        if let failure {
            record.message(5) { status in
                status.number(1, Int64(failure.code.rawValue))
                status.text(2, failure.message)
            }
        }
        record.timestamp(6, createdAt * 1_000_000)
        record.timestamp(7, completedAt.map { $0 * 1_000_000 })
        if let logBlob { record.message(8, logBlob.write) }
        record.map(9, response)
        for (platform, blob) in provenance {
            let result = ProtoWriter.message { $0.message(2, blob.write) }
            guard let platform else {
                record.data(10, result)
                continue
            }
            record.message(11) { entry in
                entry.text(1, platform.description)
                entry.data(2, result)
            }
        }
        for (tag, count) in zip(UInt64(15)..., [steps.cached, steps.total, steps.completed]) {
            record.number(tag, Int64(count))
        }
    }
}
