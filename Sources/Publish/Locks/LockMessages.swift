// What clients and servers of werf's lock API tell each other: JSON bodies (Publishing.md#http-api).

/// A lock that somebody holds: the uuid is his proof.
package struct LockHandle: Hashable, Codable, Sendable {
    package var uuid: String
    package var lockName: String

    package init(uuid: String, lockName: String) {
        self.uuid = uuid
        self.lockName = lockName
    }

    /// Stands in refusals.
    package static let none = LockHandle(uuid: "", lockName: "")
}

/// What is refused as a part of the protocol: clients compare these texts.
package enum LockRefusal: String, Error, Hashable, Sendable {
    case shouldWait = "should wait"
    case leasedByOther = "lock already leased"
    case notLeased = "no existing lock lease found"
}

package enum LockVerb: String, CaseIterable, Sendable {
    case acquire
    case renew = "renew-lease"
    case release
}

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

/// Of `renew-lease` and `release`.
package struct HandleRequest: Hashable, Codable, Sendable {
    package var lockHandle: LockHandle

    package init(_ handle: LockHandle) { lockHandle = handle }
}

/// `err` is empty after success; `lockHandle` stands in answers to `acquire` only.
package struct LockAnswer: Hashable, Codable, Sendable {
    package var lockHandle: LockHandle?
    package var err: String
    /// Beside "should wait": it is the server that can't, whoever holds the lock. weft's own; werf reads past it.
    package var trouble: String?

    package init(lockHandle: LockHandle? = nil, err: String = "") {
        self.lockHandle = lockHandle
        self.err = err
    }
}

/// Of `new-client-id`.
package struct ClientIDAnswer: Hashable, Codable, Sendable {
    package var err: String
    package var clientID: String

    package init(clientID: String, err: String = "") {
        self.clientID = clientID
        self.err = err
    }
}
