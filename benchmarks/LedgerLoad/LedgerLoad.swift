// Publishes made-up stages as a voter does, or as builders without a ledger do, and says how many a second and how long each took.
import ArgumentParser
import Etcd
import Foundation
import LoadMeasuring
import Logging

@main
struct LedgerLoad: AsyncParsableCommand {
    enum Way: String, ExpressibleByArgument, CaseIterable {
        /// Proposals to weft's ledger, which share transactions.
        case publish
        /// For comparison: "create this key if it is absent", a transaction each.
        case create
        /// Lists of digests that were published by `publish`.
        case read
        /// A publication from end to end: the digest's list, the proposal, the tag in a registry, the mark that it stands.
        case tag
        /// For comparison, as werf does it: the digest's lock, the repo's tags, the tag in a registry, the lock's release.
        case lock
    }

    static let configuration = CommandConfiguration(
        abstract: "Load for a ledger, or for locks and a registry; prints one object of JSON.")

    @Argument var way: Way
    @Option(help: "http://HOST:PORT of a member of etcd; may be repeated.")
    var endpoint: [String] = []
    @Option(help: "HOST:PORT/PATH of a repo: the ledger's records are of it, and `tag` and `lock` make its tags.")
    var repo: String?
    @Option(help: "http://HOST:PORT of a server of locks, for `lock`.")
    var locks: String?
    @Option(help: "How many are under way at a time.")
    var inFlight = 16
    @Option(help: "How many in all; 0: as many as there are in --seconds.")
    var count = 0
    @Option var seconds = 5
    @Option(help: "Names of stages begin with it: another one for each run that is to find nothing.")
    var name: String

    func run() async throws {
        let logger = Logger(label: "load") { _ in SwiftLogNoOpLogHandler() }
        guard way == .lock else { return try await loadLedger(logger) }
        guard let repo, let locks else { throw ValidationError("lock wants --repo and --locks") }
        let tags = try await TagLoad(repo, logger)
        let guarded = LockedTags(tags, locks)
        print(try await measured { try await guarded.publish("\(name) \($0)") })
        try await tags.shutdown()
    }

    private func loadLedger(_ logger: Logger) async throws {
        let client = try EtcdClient(EtcdConfiguration(endpoints: endpoint))
        let stages = try await StageLoad(client, repo: repo, name: name)
        let tags = try await way == .tag ? repo.asyncMap { try await TagLoad($0, logger) } : nil
        let report = try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { await stages.run() }
            defer { group.cancelAll() }
            return try await measured { number in
                switch way {
                case .publish: _ = try await stages.publish(number)
                case .create: try await stages.create(number)
                case .read: _ = try await stages.list(number)
                case .tag: try await stages.publishAndTag(number, tags)
                case .lock: break
                }
            }
        }
        print(report)
        try await tags?.shutdown()
        try await client.shutdown()
    }

    private func measured(_ work: @escaping @Sendable (Int) async throws -> Void) async throws -> String {
        try await MeasuredLoad(inFlight: inFlight, count: count, seconds: seconds).report(work)
    }
}

extension Optional {
    fileprivate func asyncMap<Value>(_ make: (Wrapped) async throws -> Value) async rethrows -> Value? {
        if let self { try await make(self) } else { nil }
    }
}
