// Defines the lock under which a stage is published.
package import Digests

/// A publish lock keeps builders from publishing one digest at the same time. It only saves work: the ledger decides
/// which publication counts.
package protocol PublishLock: Sendable {
    /// Waits for the lock of a stage digest.
    func take(project: String, digest: StageDigest) async throws -> any HeldLock
}

/// A held lock becomes free after `release`, or some time after its holder has died.
package protocol HeldLock: Sendable {
    /// Keeps the lock alive until the task is cancelled.
    func keep() async
    /// False when somebody else may have had the lock since it was taken: what was seen under it may be old.
    func isHeld() async -> Bool
    func release() async
}

extension HeldLock {
    package func keep() async {}
    package func isHeld() async -> Bool { true }
}

extension PublishLock {
    /// Does `work` under the lock of a stage digest, which is given up however the work ends.
    package func holding<Value>(
        project: String, digest: StageDigest, _ work: (any HeldLock) async throws -> Value
    ) async throws -> Value {
        let held = try await take(project: project, digest: digest)
        do {
            let value = try await keeping(held, work)
            await held.release()
            return value
        } catch {
            await held.release()
            throw error
        }
    }

    private func keeping<Value>(
        _ held: any HeldLock, _ work: (any HeldLock) async throws -> Value
    ) async throws -> Value {
        // Ends with this function.
        async let _: Void = held.keep()
        return try await work(held)
    }
}

/// A lock cannot be set up or taken. The description is a message for the user.
package struct LockError: Error, Sendable, CustomStringConvertible {
    package let description: String

    package init(_ description: String) { self.description = description }
}
