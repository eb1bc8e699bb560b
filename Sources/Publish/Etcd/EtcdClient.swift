// A client of etcd v3: several endpoints, and the truth about what became of a write.
import GRPC
import Synchronization

/// Reads are asked again at the next endpoint when one fails. Writes only when they were certainly not done: whether one
/// was done is in `EtcdError.outcome`, and who wrote finds out by reading. All calls throw `EtcdError`s and
/// `CancellationError`; a write that is cancelled may be done.
package final class EtcdClient: Sendable {
    private let endpoints: [EtcdEndpoint]
    let exchange: EtcdExchange
    let timeouts: EtcdTimeouts
    private let order: Mutex<EndpointOrder>

    /// To be ended with `shutdown`.
    package init(_ configuration: EtcdConfiguration) throws(EtcdSetupError) {
        guard !configuration.endpoints.isEmpty else { throw EtcdSetupError("no etcd endpoint is configured") }
        var endpoints: [EtcdEndpoint] = []
        for text in configuration.endpoints {
            endpoints.append(try EtcdEndpoint(text, hasCertificates: configuration.tls != nil))
        }
        self.endpoints = endpoints
        timeouts = configuration.timeouts
        exchange = try EtcdExchange(configuration)
        order = Mutex(EndpointOrder(count: configuration.endpoints.count))
    }

    package func shutdown() async throws { try await exchange.shutdown() }

    // MARK: Keys

    package func get(_ get: Get, limit: Duration? = nil) async throws -> RangeAnswer {
        var call = EtcdCall("get", "KV/Range", Transaction.Operation.get(get).request, isWrite: false)
        call.limit = limit
        return try await ask(call) { RangeAnswer($0) }
    }

    /// A transaction without any put or delete is asked again like a read.
    package func transact(_ transaction: Transaction, limit: Duration? = nil) async throws -> TransactionAnswer {
        var call = EtcdCall("transaction", "KV/Txn", transaction.request, isWrite: !transaction.isRead)
        call.limit = limit
        return try await ask(call) { transaction.answer($0) }
    }

    /// The revision with it.
    @discardableResult
    package func put(_ key: [UInt8], _ value: [UInt8], lease: Int64 = 0) async throws -> Int64 {
        let body = Transaction.Operation.put(key: key, value: value, lease: lease).request
        return try await ask(EtcdCall("put", "KV/Put", body, isWrite: true)) { WrittenDone($0)?.header?.revision }
    }

    /// How many keys there were.
    @discardableResult
    package func delete(_ keys: KeyRange) async throws -> Int64 {
        let body = Transaction.Operation.delete(keys).request
        return try await ask(EtcdCall("delete", "KV/DeleteRange", body, isWrite: true)) { bytes in
            WrittenDeletion(bytes).flatMap { $0.header == nil ? nil : $0.count }
        }
    }

    /// Forgets the history before `revision`; false when it was forgotten already. Done twice it is done once.
    package func compact(before revision: Int64) async throws -> Bool {
        let body = ProtoWriter.message { fields in
            fields.number(1, revision)
            // `physical`: answered when it is gone from the database, too. Who defragments sooner keeps most of it.
            fields.flag(2, true)
        }
        var call = EtcdCall("compaction", "KV/Compact", body, isWrite: false)
        call.limit = timeouts.maintenance
        do {
            try await perform(call)
            return true
        } catch let error as EtcdError where error.isCompacted {
            return false
        }
    }

    /// Whether members agree: a read that needs a quorum is answered (etcdctl's `endpoint health` is the same).
    package func isHealthy(limit: Duration) async throws -> Bool {
        do {
            _ = try await get(Get(.one(Array("health".utf8))), limit: limit)
            return true
        } catch is EtcdError {
            return false
        }
    }

    // MARK: Asking

    /// For a call whose answer says only that it was done; some have no header.
    func perform(_ call: EtcdCall) async throws { _ = try await ask(call) { WrittenDone($0) } }

    /// `read` gives nil for what is no answer to the call.
    func ask<Value>(_ call: EtcdCall, _ read: (ArraySlice<UInt8>) -> Value?) async throws -> Value {
        var last: EtcdError?
        for place in order.withLock({ $0.places }) {
            do {
                return try await ask(call, at: endpoints[place], read)
            } catch let error as EtcdError {
                if case .refused = error.kind { throw error }
                order.withLock { $0.failed(at: place) }
                guard EndpointOrder.decide(error, isWrite: call.isWrite) == .askNext else { throw error }
                last = error
            }
        }
        throw last ?? call.error(.unreachable, .notApplied, at: "", "no endpoint")
    }

    /// `endpoint` need not be one of the client's.
    func ask<Value>(
        _ call: EtcdCall, at endpoint: String, _ read: (ArraySlice<UInt8>) -> Value?
    ) async throws -> Value {
        guard let place = try? EtcdEndpoint(endpoint, hasCertificates: exchange.hasCertificates) else {
            throw call.error(.unreachable, .notApplied, at: endpoint, "invalid etcd endpoint")
        }
        return try await ask(call, at: place, read)
    }

    private func ask<Value>(
        _ call: EtcdCall, at endpoint: EtcdEndpoint, _ read: (ArraySlice<UInt8>) -> Value?
    ) async throws -> Value {
        let answer = try await exchange.collect(call, at: endpoint)
        guard let value = read(answer) else {
            throw call.error(.unusable, .unknown, at: endpoint.text, "malformed etcd response")
        }
        return value
    }
}

extension Transaction {
    /// It changes nothing.
    var isRead: Bool {
        (success + failure).allSatisfy { operation in
            switch operation {
            case .get: true
            case .put, .delete: false
            case .transaction(let inner): inner.isRead
            }
        }
    }
}
