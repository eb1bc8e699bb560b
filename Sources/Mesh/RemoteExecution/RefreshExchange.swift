// Spreads the refreshes of steps and the emptyings of cache mounts to all nodes (MeshInternals.md#refreshes).
import BlobStore
package import Executor
package import HTTPMessages
import HTTPTypes
package import Linux
package import NodeState
package import PeerConnections
import RPC
import Synchronization
import Transport

/// In one exchange each side gets the entries that the other has added since their last one. An entry can only cause cache
/// misses, so it needs no signature.
package final class RefreshExchange: Sendable {
    /// In a request the cursor is the caller's in the peer's log, and in the response it is the caller's next one.
    private struct News: Message {
        var cursor = RefreshLog.Cursor()
        let entries: [RefreshLog.Entry]

        init(_ entries: [RefreshLog.Entry], cursor: RefreshLog.Cursor) {
            self.entries = entries
            self.cursor = cursor
        }

        func write(to fields: inout FieldWriter) {
            fields.count(1, cursor.epoch)
            fields.count(2, cursor.count)
            fields.data(3, RefreshLog.Entry.encoded(entries))
        }

        init(from fields: inout FieldReader) throws(MessageError) {
            cursor.epoch = try fields.count(1, "epoch")
            cursor.count = try fields.count(2, "count")
            entries = RefreshLog.Entry.all(in: try fields.data(3, "entries", max: RefreshLog.bytesMax))
        }
    }

    private struct Progress {
        var sent = RefreshLog.Cursor()
        var received = RefreshLog.Cursor()
    }

    private static let timeout = Duration.seconds(30)

    private let log: RefreshLog
    private let links: PeerLinks
    private let threads: BlockingThreads
    private let nodes: @Sendable () -> [PeerAddress]
    private let progress = Mutex(BoundedCache<PeerAddress, Progress>(capacity: 256))

    package init(
        _ log: RefreshLog, links: PeerLinks, threads: BlockingThreads, nodes: @escaping @Sendable () -> [PeerAddress]
    ) {
        self.log = log
        self.links = links
        self.threads = threads
        self.nodes = nodes
    }

    /// Runs until the task is cancelled.
    package func run() async {
        await AntiEntropy(nodes: nodes) { [self] in try? await exchange(with: $0) }.run(subscribe: log.listen)
    }

    private func exchange(with node: PeerAddress) async throws {
        let known = progress.withLock { $0[node] } ?? Progress()
        let (entries, sent) = log.entries(after: known.sent)
        let (head, body) = try await links.connection(to: node).request(
            .peer(.post, PeerPath.refreshes), body: Body(News(entries, cursor: known.received).encoded),
            deadline: Self.timeout)
        guard head.status == .ok else { return }
        let cursor = try await take(body).cursor
        progress.withLock { $0[node] = Progress(sent: sent, received: cursor) }
    }

    @Sendable package func answer(_ request: ServedRequest) async -> ServedResponse {
        guard let news = try? await take(request.body) else {
            return .text(.unprocessableContent, "the request has no list of refreshes")
        }
        let (entries, next) = log.entries(after: news.cursor)
        return ServedResponse(HTTPResponse(status: .ok), body: .bytes(News(entries, cursor: next).encoded))
    }

    private func take(_ body: Body) async throws -> News {
        let news = try News(encoded: await body.bytes(atMost: RefreshLog.bytesMax))
        if !news.entries.isEmpty { try await threads.run { [log] in log.note(news.entries) } }
        return news
    }
}
