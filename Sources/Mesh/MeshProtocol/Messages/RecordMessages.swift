// How clients write, read and cancel the build records that nodes keep.
package import RPC

/// The append-only files of a record. Nodes do not parse them.
package enum RecordStream: UInt8, CaseIterable, Sendable {
    case stages = 1
    case log = 2
}

package struct RecordChunk: Hashable, Sendable {
    package static let bytesMax = 1 << 20

    package let stream: RecordStream
    package let offset: Int
    package let bytes: [UInt8]

    package init(_ stream: RecordStream, at offset: Int, bytes: [UInt8] = []) {
        self.stream = stream
        self.offset = offset
        self.bytes = bytes
    }
}

package struct BuildFilter: Hashable, Sendable {
    package var idPrefix = ""
    /// Empty: all.
    package var project = ""
    /// Of the newest.
    package var limit: Int
    package var isRunning = false
    /// Unix milliseconds.
    package var startedSince: Int64 = 0
    /// `limit` counts groups, and `idPrefix` also matches their IDs.
    package var isByGroup = false

    package init(limit: Int) { self.limit = limit }
}

package enum RecordQuery: Hashable, Sendable {
    /// Idempotent. Only the primary replica counts the build in its metrics.
    case append(BuildSummary, [RecordChunk], isPrimary: Bool)
    case list(BuildFilter)
    case read(id: String, from: RecordChunk)
    case cancel(id: String)
    /// From a node's dashboard, with the rights of the client that signed the token.
    indirect case forViewer(token: String, RecordQuery)
}

package struct RecordAnswer: Hashable, Sendable {
    /// Empty for a build that the node does not have, or that the caller may not see.
    package let builds: [BuildSummary]
    /// After `read`, the bytes. After `append`, the end of each stream that accepts more.
    package let chunks: [RecordChunk]
    /// After `list`, in Unix milliseconds: the node has deleted no record that was written later.
    package var deletedUntil: Int64 = 0

    package init(builds: [BuildSummary] = [], chunks: [RecordChunk] = []) {
        self.builds = builds
        self.chunks = chunks
    }
}

extension RecordChunk: Message {
    package func write(to fields: inout FieldWriter) {
        fields.count(1, stream.rawValue)
        fields.count(2, offset)
        fields.data(3, bytes)
    }

    package init(from fields: inout FieldReader) throws(MessageError) {
        self.init(
            try fields.choice(1, "stream"), at: Int(try fields.count(2, "offset", as: UInt32.self)),
            bytes: try fields.data(3, "bytes", max: Self.bytesMax))
    }
}

extension BuildFilter: Message {
    package func write(to fields: inout FieldWriter) {
        fields.count(1, limit)
        fields.text(2, idPrefix)
        fields.text(3, project)
        fields.flag(4, isRunning)
        fields.count(5, startedSince)
        fields.flag(6, isByGroup)
    }

    package init(from fields: inout FieldReader) throws(MessageError) {
        limit = try fields.count(1, "limit")
        idPrefix = try fields.text(2, "idPrefix")
        project = try fields.text(3, "project")
        isRunning = try fields.flag(4, "isRunning")
        startedSince = try fields.count(5, "startedSince")
        isByGroup = try fields.flag(6, "isByGroup")
    }
}

extension RecordQuery: Message {
    package func write(to fields: inout FieldWriter) {
        switch self {
        case .append(let summary, let chunks, let isPrimary):
            fields.group(1) { fields in
                fields.message(1, summary)
                fields.messages(2, chunks)
                fields.flag(3, isPrimary)
            }
        case .list(let filter): fields.message(2, filter)
        case .read(let id, let start):
            fields.group(3) { fields in
                fields.text(1, id)
                fields.message(2, start)
            }
        case .cancel(let id): fields.text(4, present: id)
        case .forViewer(let token, let query):
            fields.group(5) { fields in
                fields.text(1, token)
                fields.message(2, query)
            }
        }
    }

    package init(from fields: inout FieldReader) throws(MessageError) {
        switch try fields.caseTag() {
        case 1:
            self = try fields.group(1, "append") { fields throws(MessageError) in
                .append(
                    try fields.message(1, "summary"),
                    try fields.messages(2, "chunks", max: RecordStream.allCases.count),
                    isPrimary: try fields.flag(3, "isPrimary"))
            }
        case 2: self = .list(try fields.message(2, "list"))
        case 3:
            self = try fields.group(3, "read") { fields throws(MessageError) in
                .read(id: try fields.buildName(1, "id"), from: try fields.message(2, "start"))
            }
        case 4: self = .cancel(id: try fields.buildName(4, "cancel"))
        case 5:
            self = try fields.group(5, "forViewer") { fields throws(MessageError) in
                .forViewer(token: try fields.text(1, "token"), try fields.message(2, "query"))
            }
        case let tag: throw MessageError("", .unknownCase(tag))
        }
    }
}

extension RecordAnswer: Message {
    package func write(to fields: inout FieldWriter) {
        fields.messages(1, builds)
        fields.messages(2, chunks)
        fields.count(3, deletedUntil)
    }

    package init(from fields: inout FieldReader) throws(MessageError) {
        self.init(builds: try fields.messages(1, "builds"), chunks: try fields.messages(2, "chunks"))
        deletedUntil = try fields.count(3, "deletedUntil")
    }
}
