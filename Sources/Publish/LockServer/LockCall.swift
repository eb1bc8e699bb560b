// Parses the requests of werf's lock API (Publishing.md#http-api).
import FoundationEssentials
import Locks

/// A call is a parsed request. Its client ID, lock name and acquirer have been validated.
package enum LockCall: Hashable, Sendable {
    case page
    case health(echo: String)
    case newClient
    case acquire(LockID, LockWish)
    case renew(LockID, uuid: String)
    case release(LockID, uuid: String)

    /// Names and ids have bounds of their own, far below.
    static let bodyBytesMax = 4_096

    /// Several slashes are one: clients put the path behind an address that may end with one.
    package init(path: Substring, body: [UInt8]) throws(LockFault) {
        let parts = path.split(separator: "/").map(String.init)
        switch parts.count {
        case 0: self = .page
        case 1 where parts[0] == "health":
            self = .health(echo: try body.isEmpty ? "" : Self.read(Echo.self, body).echo ?? "")
        case 1 where parts[0] == "new-client-id": self = .newClient
        case 2 where parts[0] == "locker": throw .malformed("the client id is missing: /CLIENT-ID/locker/\(Self.verbs)")
        case 3 where parts[1] == "locker":
            guard let verb = LockVerb(rawValue: parts[2]) else { throw .unknown("there are \(Self.verbs)") }
            self = try Self.call(verb, of: parts[0], body)
        default: throw .unknown("there are /health, /new-client-id and /CLIENT-ID/locker/\(Self.verbs)")
        }
    }

    private static let verbs = LockVerb.allCases.map(\.rawValue).joined(separator: "|")

    private static func call(_ verb: LockVerb, of client: String, _ body: [UInt8]) throws(LockFault) -> LockCall {
        if verb == .acquire {
            let request = try read(AcquireRequest.self, body)
            let wish = try LockWish(
                isShared: request.opts?.shared ?? false, acquirer: request.opts?.acquirerId ?? "")
            return .acquire(try LockID(client: client, name: request.lockName), wish)
        }
        let handle = try read(HandleRequest.self, body).lockHandle
        let lock = try LockID(client: client, name: handle.lockName)
        return verb == .renew ? .renew(lock, uuid: handle.uuid) : .release(lock, uuid: handle.uuid)
    }

    private static func read<Value: Decodable>(_ type: Value.Type, _ body: [UInt8]) throws(LockFault) -> Value {
        do {
            return try JSONDecoder().decode(type, from: Data(body))
        } catch { throw .malformed("the body is not the JSON that belongs to this path") }
    }

    private struct Echo: Decodable { let echo: String? }
}

/// This is the response to `/health`.
struct HealthAnswer: Encodable {
    let err = ""
    let echo: String
    let status = "OK"
}

extension Encodable {
    var json: [UInt8] {
        get throws {
            let encoder = JSONEncoder()
            encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
            return Array(try encoder.encode(self))
        }
    }
}
