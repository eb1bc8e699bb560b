// The open builds or sessions of all callers. One caller's IDs mean nothing in another's calls.

import GRPC
import Synchronization

/// Not a `GRPCStatus`, since a client can make its build fail with any of those.
struct ShareExceeded: Error {
    let status: GRPCStatus
}

final class CallerTable<Value: Sendable>: Sendable {
    /// For the call that another one refers to.
    private static var arrivalTimeMax: Duration { .seconds(30) }
    private static var refusalsMax: Int { 4096 }
    private static var idBytesMax: Int { 1024 }

    private let kind: String
    private let entries = Rendezvous<[String], Result<Value, GRPCStatus>>()
    /// The keys of refusals in `entries`, oldest first.
    private let refused = Mutex<[[String]]>([])
    private let shares: Mutex<FairLimit>

    init(_ kind: String, limit: Int) {
        self.kind = kind
        shares = Mutex(FairLimit(limit))
    }

    var load: FairLimit { shares.withLock { $0 } }
    var values: [Value] { entries.values.compactMap { try? $0.get() } }

    subscript(id: String, of caller: String) -> Value? { try? entries[[caller, id]]?.get() }

    func arrived(_ id: String, of caller: String) async throws -> Value {
        if let value = await entries.value(of: [caller, id], within: Self.arrivalTimeMax) { return try value.get() }
        try Task.checkCancellation()
        throw GRPCStatus(.notFound, "the client has no \(kind) \(id.prefix(100))")
    }

    /// Keeps `value` in the table while `body` runs. All scopes of a repository count against one share.
    func holding(_ value: Value, as id: String, of rights: CallerRights, _ body: () async throws -> Void) async throws {
        let caller = rights.name
        let key = [rights.key, id]
        guard id.utf8.count <= Self.idBytesMax else {
            throw GRPCStatus(.invalidArgument, "the ID of a \(kind) may have \(Self.idBytesMax) bytes")
        }
        let refusal = shares.withLock { shares -> GRPCStatus? in
            if shares.take(for: caller) { return nil }
            return GRPCStatus(
                .resourceExhausted,
                "\(caller) has \(shares.count(of: caller)) \(kind)s already, its share of the server's \(shares.limit): "
                    + "retry later, or raise the server's --max-builds")
        }
        if let refusal {
            remember(refusal, for: key)
            throw ShareExceeded(status: refusal)
        }
        defer { shares.withLock { $0.release(for: caller) } }
        guard entries.add(.success(value), as: key) else {
            throw GRPCStatus(.alreadyExists, "the \(kind) exists already")
        }
        defer { entries.remove(key) }
        try await body()
    }

    /// The client shows a refusal only when its other calls have ended, which would otherwise wait for the entry.
    private func remember(_ refusal: GRPCStatus, for key: [String]) {
        guard entries.add(.failure(refusal), as: key) else { return }
        refused.withLock { keys in
            keys.append(key)
            if keys.count > Self.refusalsMax { entries.remove(keys.removeFirst()) }
        }
    }
}
