// Defines the JSON bodies of werf's lock API (Publishing.md#http-api).

/// A handle identifies a held lock. Its `uuid` is the holder's proof for renewing and releasing it.
package struct LockHandle: Hashable, Codable, Sendable {
    package var uuid: String
    package var lockName: String

    package init(uuid: String, lockName: String) {
        self.uuid = uuid
        self.lockName = lockName
    }

    /// The empty handle that a refusal carries.
    package static let none = LockHandle(uuid: "", lockName: "")
}

/// These refusals are part of the protocol. Clients compare the texts, so they must not change.
package enum LockRefusal: String, Error, Hashable, Sendable {
    case shouldWait = "should wait"
    case leasedByOther = "lock already leased"
    case notLeased = "no existing lock lease found"
}

/// A verb is the last part of a request's path.
package enum LockVerb: String, CaseIterable, Sendable {
    case acquire
    case renew = "renew-lease"
    case release
}

/// This is the request body of `acquire`.
package struct AcquireRequest: Hashable, Codable, Sendable {
    package struct Options: Hashable, Codable, Sendable {
        package var shared: Bool?
        package var acquirerId: String?

        package init(shared: Bool? = nil, acquirerId: String? = nil) {
            self.shared = shared
            self.acquirerId = acquirerId
        }
    }

    package var lockName: String
    package var opts: Options?

    package init(lockName: String, opts: Options? = nil) {
        self.lockName = lockName
        self.opts = opts
    }
}

/// This is the request body of `renew-lease` and `release`.
package struct HandleRequest: Hashable, Codable, Sendable {
    package var lockHandle: LockHandle

    package init(_ handle: LockHandle) { lockHandle = handle }
}

/// This is the response to all three verbs. `err` is empty after success, and only `acquire` returns a `lockHandle`.
package struct LockAnswer: Hashable, Codable, Sendable {
    package var lockHandle: LockHandle?
    package var err: String
    /// Accompanies "should wait" when the cause is the server and not another holder. It is weft's extension, which
    /// werf ignores.
    package var trouble: String?

    package init(lockHandle: LockHandle? = nil, err: String = "") {
        self.lockHandle = lockHandle
        self.err = err
    }
}

/// This is the response to `new-client-id`.
package struct ClientIDAnswer: Hashable, Codable, Sendable {
    package var err: String
    package var clientID: String

    package init(clientID: String, err: String = "") {
        self.clientID = clientID
        self.err = err
    }
}
