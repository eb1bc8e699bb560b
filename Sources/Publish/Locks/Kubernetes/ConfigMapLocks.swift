// Implements publish locks in the annotations of a ConfigMap, as werf does (Publishing.md#kubernetes).
package import Digests
import FoundationEssentials
package import Kubernetes

/// The locks are leases in one ConfigMap per project. There is no server: each client applies the rules of
/// `LeaseRecord` by its own clock, and writes the result with a compare-and-set.
package struct ConfigMapLocks: PublishLock, LeasedLocks {
    private let maps: ConfigMaps
    private let now: @Sendable () -> Int64
    private let uuid: @Sendable () -> String
    let times: LeaseTimes
    let report: @Sendable (LockNews) -> Void

    /// The most attempts of one change. Conflicts are common, since all stages of a project share one ConfigMap.
    private static let triesMax = 12
    /// Before the second try; then twice as long each time, up to werf's second.
    private static let firstPause = Duration.milliseconds(20)
    private static let longestPause = Duration.seconds(1)

    /// - Parameters:
    ///   - now: unix seconds. Leases in Kubernetes end by the clocks of those who want them.
    ///   - uuid: a new one at each call.
    package init(
        _ address: KubernetesAddress, _ configs: KubernetesConfigs, times: LeaseTimes = LeaseTimes(),
        now: @escaping @Sendable () -> Int64, uuid: @escaping @Sendable () -> String,
        report: @escaping @Sendable (LockNews) -> Void
    ) throws {
        maps = ConfigMaps(try configs.access(address), namespace: address.namespace)
        self.times = times
        self.now = now
        self.uuid = uuid
        self.report = report
    }

    package func take(project: String, digest: StageDigest) async throws -> any HeldLock {
        try await lease(project: project, digest: digest)
    }

    var keeper: String { "the Kubernetes API \(maps.server)" }

    func lockName(project: String, digest: StageDigest) -> String { project + "/stage/" + digest.hex }

    func acquire(_ name: String) async throws -> LockHandle? {
        let request = AcquireRequest(lockName: name, opts: .init(shared: false, acquirerId: ""))
        return try await change(name) { record in
            let (new, handle) = LeaseRecord.acquiring(request, record, uuid: uuid(), now: now())
            // A client that only waits writes nothing.
            return (handle == nil ? record : new, handle)
        }
    }

    func renew(_ handle: LockHandle) async throws {
        try await change(handle.lockName) { (try LeaseRecord.renewing(handle, $0, now: now()), ()) }
    }

    func release(_ handle: LockHandle) async throws {
        try await change(handle.lockName) { (try LeaseRecord.releasing(handle, $0, now: now()), ()) }
    }

    /// Reads a lock's record, and writes what `step` makes of it; again when somebody else wrote meanwhile.
    private func change<Value>(
        _ name: String, _ step: (LeaseRecord?) throws -> (record: LeaseRecord?, result: Value)
    ) async throws -> Value {
        let map = "werf-" + name.prefix { $0 != "/" }
        let path = ["metadata", "annotations", "lockgate.io/" + JoinedHash.sha3([name])]
        var pause = Self.firstPause
        for _ in 0..<Self.triesMax {
            var object = try await maps.map(map)
            let old = try Self.record(path.reduce(object as AnyJSON?) { $0?[$1] }?.string, name)
            let (record, result) = try step(old)
            if record == old { return result }
            object.set(try record.map(Self.text), at: path[...])
            if try await maps.write(object, as: map) { return result }
            try await ContinuousClock().sleep(for: pause)
            pause = min(pause * 2, Self.longestPause)
        }
        throw TransientLockError("updating the ConfigMap \(map) conflicted \(Self.triesMax) times in a row")
    }

    private static func record(_ text: String?, _ name: String) throws -> LeaseRecord? {
        guard let text, !text.isEmpty else { return nil }
        do {
            return try JSONDecoder().decode(LeaseRecord.self, from: Data(text.utf8))
        } catch { throw TransientLockError("the record of the lock \"\(name)\" can't be read", isLasting: true) }
    }

    private static func text(_ record: LeaseRecord) throws -> AnyJSON {
        .text(String(decoding: try JSONEncoder().encode(record), as: UTF8.self))
    }
}
