// Implements publish locks at a synchronization server, which werf on other hosts uses too.
package import Digests

/// The locks are leases at a lock server, with werf's names and under the repo's client ID, so they also exclude werf.
package struct HTTPLocks: PublishLock, LeasedLocks {
    private let server: LockServer
    private let client: ClientIDChoice
    private let readiness: @Sendable () async throws -> Void
    let times: LeaseTimes
    let report: @Sendable (LockNews) -> Void

    /// - Parameters:
    ///   - tags: the tags of the repo that is published to, which hold its client ID.
    ///   - now: unix milliseconds.
    ///   - readiness: if a mesh's voters are the server, waits until they can write.
    package init(
        _ server: LockServer, tags: any ClientIDTags, times: LeaseTimes = LeaseTimes(),
        now: @escaping @Sendable () -> Int64, report: @escaping @Sendable (LockNews) -> Void,
        readiness: @escaping @Sendable () async throws -> Void = {}
    ) {
        self.server = server
        self.readiness = readiness
        self.times = times
        self.report = report
        client = ClientIDChoice(tags, pause: times.clientIDPause, now: now) { try await server.newClientID() }
    }

    package func take(project: String, digest: StageDigest) async throws -> any HeldLock {
        try await lease(project: project, digest: digest)
    }

    var keeper: String { server.name }
    var isMesh: Bool { server.isMesh }

    /// As in werf (Publishing.md#lock-names).
    func lockName(project: String, digest: StageDigest) -> String { project + "." + digest.hex }

    func acquire(_ name: String) async throws -> LockHandle? {
        try await server.acquire(name, client: try await client.id())
    }

    func waitForKeeper() async throws { try await readiness() }

    func renew(_ handle: LockHandle) async throws { try await server.renew(handle, client: try await client.id()) }

    func release(_ handle: LockHandle) async throws {
        try await server.release(handle, client: try await client.id())
    }
}
