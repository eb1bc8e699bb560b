// Requests for steps that have a `cacheVersion` or ignore the cache.
import Digests
import MeshProtocol
import RPC
import Reports
import Stages
import Testing

@Suite struct `A request` {
    private static let salt = BlobDigest(of: [1])

    private static func order(wantsHostNetwork: Bool = false, origins: StepOrigins? = nil) -> ExecRequest {
        let work = RunWork(
            arguments: ["x"], environment: [], workingDirectory: "/", user: "", mounts: [], network: .host,
            wantsHostNetwork: wantsHostNetwork, hosts: [], script: nil, scriptName: nil)
        return ExecRequest(
            stage: StageIndex(image: 0, number: 1), title: Drawn.title, digest: StageDigest(of: ["a"]),
            work: .run(work),
            parent: StageContent(root: .scratch), sources: [:], isRemembered: true, origins: origins)
    }

    private static func shipped(_ order: ExecRequest) -> ShippedRequest {
        ShippedRequest(build: "b", order: order, contexts: [], layers: [], secrets: [], watcher: "w", partition: "ci")
    }

    /// `new` is `old` with one more field at its end, and is read again.
    private func expect<Value: Message>(_ new: Value, is old: Value, with field: [UInt8]) throws {
        #expect(new.encoded == old.encoded + field)
        #expect(try Value(encoded: new.encoded).encoded == new.encoded)
    }

    @Test func `carries its flags`() throws {
        var fresh = Self.order()
        fresh.ignoresCache = true
        try expect(fresh, is: Self.order(), with: [0x50, 1])
        try expect(
            StageResult(layer: nil, pulledFrom: nil, duration: .seconds(1), isCached: true),
            is: StageResult(layer: nil, pulledFrom: nil, duration: .seconds(1)), with: [0x28, 1])
        try expect(
            StepRecord(layer: nil, on: .chain(nil), refreshedAt: 5),
            is: StepRecord(layer: nil, on: .chain(nil)),
            with: [0x20, 5])
        guard case .run(let host) = Self.order(wantsHostNetwork: true).work, case .run(let own) = Self.order().work
        else { throw CancellationError() }
        try expect(host, is: own, with: [0x58, 1])
    }

    @Test func `has the key that its salt gives as the last word below it`() throws {
        let salted = StepOrigins(platform: nil, below: [.text("scratch")], sources: [:], salt: Self.salt)
        let asRead = StepOrigins(platform: nil, below: [.text("scratch"), .text("\(Self.salt)")], sources: [:])
        #expect(try StepOrigins(encoded: salted.encoded) == salted)
        #expect(try Self.order().key(by: salted) { _ in "" } == Self.order().key(by: asRead) { _ in "" })
    }

    @Test func `keeps the salt in the content key of a staged image, which its node recomputes`() {
        let keyed = [nil, Self.salt].map { salt in
            var order = Self.order(origins: StepOrigins(platform: nil, below: [], sources: [:], salt: salt))
            order.isRemembered = false
            return Self.shipped(order).findable
        }
        #expect(keyed.allSatisfy { $0.want != nil && $0.nameProblem == nil })
        #expect(keyed[0].order.digest != keyed[1].order.digest)
    }

    @Test func `lets a step that ignores the cache pass every claim`() {
        var order = Self.order(origins: StepOrigins(platform: nil, below: [], sources: [:]))
        order.isRemembered = false
        order.ignoresCache = true
        order.awaited = [AwaitedLayer(maker: StageIndex(image: 0, number: 0), source: nil, below: 0)]
        let shipped = Self.shipped(order.filled(by: [StageIndex(image: 0, number: 0): nil])).findable
        #expect(shipped.order.isRemembered && shipped.want == nil)
    }
}
