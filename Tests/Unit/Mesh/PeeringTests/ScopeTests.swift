// What a node decides for a job with a scope: its partition, its steps' audience, and what it may read.
import BlobStore
import Digests
import Executor
import Fetching
import Foundation
import MeshProtocol
import RPC
import Stages
import SystemPackage
import TestSupport
import Testing

@testable import RemoteExecution

@Suite(.tags(.io)) struct `Scopes on a node` {
    private static let digest = StageDigest(of: ["step"])
    private static let review = StepScope(CachePartition(name: "pr/shop.fix"), reusing: ["ci"], reusesSecrets: false)

    private let makers: Makers
    private let temporary: TemporaryStore

    init() throws {
        makers = try Makers()
        temporary = try TemporaryStore()
    }

    private static func peer(scope: String) -> PeerIdentity {
        var peer = PeerIdentity(name: "job", role: .client, classes: ["ci"])
        peer.scope = scope
        peer.actor = "job:41"
        return peer
    }

    @Test func `give a job only its own partition, and a server any of its class`() {
        let names = ["ci", "ci/shop", "ci/cart", "ci/shop.fix", "ci/*", "pr/shop", "ci/a\nb"]
        func given(_ peer: PeerIdentity) -> [String] { names.map { peer.partition(named: $0)?.name ?? "-" } }
        var client = Self.peer(scope: "")
        let home = client.home(in: "ci").name
        #expect(given(Self.peer(scope: "shop")) == ["ci/shop", "ci/shop", "-", "-", "-", "-", "-"])
        #expect(given(client) == [home, "-", "-", "-", "-", "-", "-"])
        client.isServer = true
        #expect(given(client) == [home, "ci/shop", "ci/cart", "ci/shop.fix", "ci/*", "-", "-"])
    }

    @Test func `keep the ID of a client's partition`() {
        var job = Self.peer(scope: "")
        #expect(job.home(in: "ci").name == "ci/~f0e3c2543a6bea3ea2a6123a")
        job.isJob = true
        #expect(job.home(in: "ci").name == "ci/~c971c3da960c2c399ca2385e")
    }

    @Test func `let any client keep its callers apart, out of reach of their own scopes`() {
        let keeper = PeerIdentity(name: "keeper", role: .client, classes: ["ci"])
        let callers = ["shop", "shop.fix", ""].map { keeper.home(for: Self.peer(scope: $0), in: "ci") }
        #expect(
            callers.map(\.isProtected) == [true, false, false] && callers.map(\.isPersonal) == [false, false, true])
        for partition in callers {
            #expect(keeper.partition(named: partition.name) == partition)
            #expect(Self.peer(scope: "").partition(named: partition.name) == nil)
        }
        let read = StepScope(callers[1]).partitions.map { CachePartition(name: $0) }
        #expect(read.count == 3 && read.contains(callers[0]) && read.allSatisfy { $0.keeper == callers[0].keeper })
    }

    @Test func `give no client a step that a release cached for the whole class with a secret`() throws {
        let client = StepScope(Self.peer(scope: "").home(in: "ci"), reusing: ["other"])
        for producer in ["other", "ci"] {
            try save(StepTaint(), for: producer, in: steps)
            #expect(steps.records([Self.digest], by: client).isEmpty)
        }
        let record = try save(StepTaint(audience: .repository), for: "ci", in: steps)
        #expect(steps.records([Self.digest], by: client)[Self.digest] == record)
    }

    @Test(arguments: [
        ("audience 2", true), ("audience 1 actors job:41,job:42", true), ("actors job:41", true),
        ("audience 2 actors maker:43", false), ("audience 1 actors job:41,maker:43", false),
    ])
    func `give a scope no step that a release may have taken from a review`(_ details: String, _ isGiven: Bool) throws {
        var record = try save(.clean, for: "ci/shop", in: steps)
        let scope = StepScope(CachePartition(name: "ci/shop"))
        try temporary.store.steps.write(scope.key(of: Self.digest), Array("details \(details)\n".utf8) + record.text)
        #expect(steps.records([Self.digest], by: scope).isEmpty != isGiven)
        record.taint = StepTaint(audience: .buildClass, actors: ["maker:43"])
        try steps.save(record, as: Self.digest, by: scope)
        #expect(steps.records([Self.digest], by: scope)[Self.digest] == record)
    }

    @Test(arguments: [true, false]) func `give a client the later refresh of its own and its class's`(_ isOwn: Bool)
        throws
    {
        let home = Self.peer(scope: "").home(in: "ci")
        let own = try save(StepTaint(), for: home.name, refreshedAt: isOwn ? 5 : 0, in: steps)
        let common = try save(.clean, for: "ci", refreshedAt: isOwn ? 0 : 5, in: steps)
        #expect(steps.records([Self.digest], by: StepScope(home))[Self.digest] == (isOwn ? own : common))
    }

    private func admitted(
        _ mounts: [RunMount] = [], proxies: [String] = [], change: (inout ExecRequest) -> Void = { _ in }
    ) throws -> StepTaint {
        let work = RunWork(
            arguments: ["true"], environment: [], proxies: proxies, workingDirectory: "/", user: "", mounts: mounts,
            network: .none,
            hosts: [], script: nil, scriptName: nil)
        var order = ExecRequest(
            stage: StageIndex(image: 0, number: 0), title: StageTitle(image: "", name: "", text: "", place: ""),
            digest: nil,
            work: .run(work), parent: StageContent(root: .scratch), sources: [:], isRemembered: false, origins: nil)
        order.taint = .clean
        change(&order)
        let shipped = ShippedRequest(
            build: "b", order: order, contexts: [], layers: [], secrets: [], watcher: "w", partition: "ci")
        return try #require(shipped.admitted(for: Self.peer(scope: "shop"), after: [])).order.taint
    }

    @Test func `narrow the audience that a client claims`() throws {
        let secret = RunMount.secret(
            id: "key", target: "/key", environment: nil, required: true, mode: 0, uid: 0, gid: 0)
        let (repository, scope) = (StepTaint(audience: .repository, actors: ["job:41"]), StepTaint(actors: ["job:41"]))
        #expect(try admitted() == .clean && admitted { $0.taint = StepTaint() } == StepTaint())
        #expect(
            try admitted([secret]) == scope
                && admitted([.ssh(agent: "a", target: "/s", mode: 0, uid: 0, gid: 0)]) == scope)
        let cache = RunMount.cache(
            id: "a", from: nil, source: "/", target: "/t", sharing: .shared, readOnly: false, mode: nil, uid: nil,
            gid: nil)
        #expect(try admitted(proxies: ["http_proxy=x"]) == repository && admitted([cache]) == repository)
        #expect(try admitted { $0.ignoresCache = true } == repository && admitted { $0.refreshedAt = 1 } == repository)
    }

    @discardableResult
    private func save(_ taint: StepTaint, for producer: String, refreshedAt: Int64 = 0, in steps: StepStore) throws
        -> StepRecord
    {
        var record = StepRecord(layer: nil, on: .anything, refreshedAt: refreshedAt)
        record.taint = taint
        record.statement = makers.verdicts(try makers.signer("maker")).statement(
            of: record, as: Self.digest, for: producer)
        try steps.save(record, as: Self.digest, by: StepScope(partition: producer))
        return record
    }

    private var steps: StepStore { StepStore(store: temporary.store, witness: makers.verdicts(nil)) }

    @Test(arguments: [
        ("pr/shop.fix", StepAudience.scope), ("ci/shop", .repository), ("pr/shop", .repository), ("ci/*", .buildClass),
        ("pr/*", .buildClass), ("ci", nil), ("pr", nil), ("other/*", nil), ("ci/cart", nil), ("pr/shop.other", nil),
        ("other/shop", nil), ("other", nil),
    ])
    func `give a review the records that their audience allows`(_ producer: String, _ least: StepAudience?) throws {
        for audience in [StepAudience.scope, .repository, .buildClass] {
            let record = try save(StepTaint(audience: audience), for: producer, in: steps)
            let isGiven = least.map { audience >= $0 } ?? false
            #expect(steps.records([Self.digest], by: Self.review)[Self.digest] == (isGiven ? record : nil))
            #expect(
                steps.records([Self.digest], by: Self.review.forClient).isEmpty == (!isGiven || least == .buildClass))
        }
    }

    @Test func `do not let a review's copy hide the protected refs' refresh`() throws {
        try steps.save(save(.clean, for: "ci/shop", in: steps), as: Self.digest, by: Self.review)
        let refreshed = try save(.clean, for: "ci/shop", refreshedAt: 5, in: steps)
        #expect(steps.records([Self.digest], by: Self.review)[Self.digest] == refreshed)
    }

    @Test(arguments: ["name ann gone", "serial 4142 stolen"]) func `drop a record when an actor is revoked`(
        _ line: String
    ) throws {
        let record = try save(StepTaint(audience: .repository, actors: ["bob:4143", "ann:4142"]), for: "ci", in: steps)
        try makers.deny("name an other\nserial 41 other\n")
        #expect(steps.records([Self.digest], by: StepScope(partition: "ci"))[Self.digest] == record)
        try makers.deny(line)
        #expect(steps.records([Self.digest], by: StepScope(partition: "ci")).isEmpty)
        #expect(!makers.verdicts(nil).acceptsCached(record, as: Self.digest, for: "ci"))
    }

    @Test(arguments: [StepTaint.actorsMax - 1, StepTaint.actorsMax + 9])
    func `drop a record when an actor is revoked that it had no room for`(_ number: Int) throws {
        let record = try save(
            StepTaint(audience: .repository, actors: (0..<StepTaint.actorsMax + 10).map { "job\($0):41" }), for: "ci",
            in: steps)
        #expect(steps.records([Self.digest], by: StepScope(partition: "ci"))[Self.digest] == record)
        try makers.deny("name job\(number) gone")
        #expect(steps.records([Self.digest], by: StepScope(partition: "ci")).isEmpty)
    }

    private static let digests = (0..<12).map { BlobDigest(of: [$0]) }

    private func listFiles() throws -> [String] {
        let directory = temporary.store.root.appending("access-lists").string
        return try FileManager.default.contentsOfDirectory(atPath: directory).map { "\(directory)/\($0)" }
    }

    @Test func `keep access lists over a restart and a torn write`() throws {
        AccessLists(in: temporary.store).add(Array(Self.digests[..<3]), to: "shop")
        let file = try #require(try listFiles().first)
        try Data(contentsOf: URL(filePath: file)).dropLast(5).write(to: URL(filePath: file))
        AccessLists(in: temporary.store).add([Self.digests[3]], to: "shop")
        let lists = AccessLists(in: temporary.store)
        #expect(lists.missing(Array(Self.digests[..<5]), in: ["cart", "shop"]) == [Self.digests[2], Self.digests[4]])
        #expect(lists.missing(Self.digests, in: ["cart"]) == Self.digests)
    }

    @Test func `bound access lists, and keep their newest entries`() throws {
        let lists = AccessLists(in: temporary.store, entriesMax: 8, listsMax: 2)
        for digest in Self.digests { lists.add([digest], to: "shop") }
        #expect(lists.missing(Self.digests, in: ["shop"]) == Array(Self.digests[..<5]))
        for name in ["a", "b", "c"] { lists.add(Self.digests, to: name) }
        #expect(try listFiles().count == 2)
    }
}
