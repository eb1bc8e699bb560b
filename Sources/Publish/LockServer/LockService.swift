// Serves werf's lock API over HTTP, so that an unmodified werf can take its locks here.
package import HTTPMessages
import HTTPTypes
import Locks

/// The service answers `--synchronization http://HOST:PORT`. It keeps no state: its `LeaseKeeper` makes all decisions.
package struct LockService: HTTPService {
    /// These are the events of a lock that the server logs.
    package enum News: String, Sendable {
        case taken = "lock acquired"
        case released = "lock released"
        case lost = "lock lost; its holder was notified"
    }

    private let leases: any LeaseKeeper
    private let newID: @Sendable () -> String
    private let tell: @Sendable (News, LockID) -> Void

    /// - Parameter newID: random ids for clients that have none.
    package init(
        _ leases: any LeaseKeeper, newID: @escaping @Sendable () -> String,
        tell: @escaping @Sendable (News, LockID) -> Void = { _, _ in }
    ) {
        self.leases = leases
        self.newID = newID
        self.tell = tell
    }

    package func answer(_ request: ServedRequest) async -> ServedResponse {
        do {
            let call = try LockCall(path: request.path, body: try await Self.body(of: request))
            return try await answer(to: call, from: request.caller)
        } catch let fault as LockFault {
            return Self.text(fault.words + "\n", "text/plain; charset=utf-8", fault.status)
        } catch {
            return Self.text("\(error)\n", "text/plain; charset=utf-8", .internalServerError)
        }
    }

    private static func body(of request: ServedRequest) async throws -> [UInt8] {
        do {
            return try await request.body.bytes(atMost: LockCall.bodyBytesMax)
        } catch is Body.Failure { throw LockFault.tooLarge }
    }

    private func answer(to call: LockCall, from caller: Caller) async throws -> ServedResponse {
        switch call {
        case .page: return Self.text(Self.page, "text/html; charset=utf-8")
        case .health(let echo): return try Self.json(HealthAnswer(echo: echo))
        case .newClient: return try Self.json(ClientIDAnswer(clientID: newID()))
        case .acquire(let lock, var wish):
            wish.address = caller.host
            return try await acquire(lock, wish)
        case .renew(let lock, let uuid):
            do {
                try await leases.renew(lock, uuid: uuid)
                return try Self.json(LockAnswer())
            } catch let refusal as LockRefusal {
                tell(.lost, lock)
                return try Self.json(LockAnswer(err: refusal.rawValue))
            }
        case .release(let lock, let uuid):
            try await leases.release(lock, uuid: uuid)
            tell(.released, lock)
            return try Self.json(LockAnswer())
        }
    }

    private func acquire(_ lock: LockID, _ wish: LockWish) async throws -> ServedResponse {
        do {
            let handle = try await leases.acquire(lock, wish)
            tell(.taken, lock)
            return try Self.json(LockAnswer(lockHandle: handle))
        } catch let refusal as LockRefusal {
            return try Self.json(LockAnswer(lockHandle: LockHandle.none, err: refusal.rawValue))
        } catch let trouble as TransientKeeperError {
            var answer = LockAnswer(lockHandle: LockHandle.none, err: LockRefusal.shouldWait.rawValue)
            answer.trouble = trouble.reason
            return try Self.json(answer)
        }
    }

    private static func json(_ value: some Encodable) throws -> ServedResponse {
        var head = HTTPResponse(status: .ok)
        head.headerFields[.contentType] = "application/json"
        return ServedResponse(head, body: .bytes(try value.json))
    }

    private static func text(
        _ text: String, _ type: String, _ status: HTTPResponse.Status = .ok
    ) -> ServedResponse {
        var head = HTTPResponse(status: status)
        head.headerFields[.contentType] = type
        return ServedResponse(head, body: .bytes(Array(text.utf8)))
    }

    private static let page = """
        <!doctype html><title>weft synchronization</title>
        <p>This is a lock server for werf: <code>werf build --synchronization http://HOST:PORT</code>, the same for all that
        publish to one repo.</p>

        """
}
