// Where locks of publications are held: --synchronization or `locks` of a client's config, with werf's values.
import CommandOptions
import CommandSupport
import FoundationEssentials
import Images
import Kubernetes
import Ledgers
import Locks
import MeshAccess
import Publishing
import Reports
import Settings
import SystemPackage

struct LockPlace {
    private let address: SynchronizationAddress
    /// Of werf: its lock files are there.
    private let home: FilePath
    private let configs: KubernetesConfigs
    /// Somebody said where: not this program's default.
    let isNamed: Bool
    /// Who said it, with what, for errors.
    private let origin: String

    init(_ flags: RepoOptions, _ environment: [String: String]) throws {
        let isLocal = flags.repo == ":local"
        let configured = try flags.synchronization == nil && !isLocal ? Self.configured(flags) : nil
        let written = flags.synchronization ?? configured
        isNamed = written != nil
        origin =
            (configured == nil ? "--synchronization=" : "`locks` in the mesh config: ") + Self.shown(written ?? "")
        home = FilePath(BuildEnvironment.homeDirectory(flags.homeDir, environment))
        configs = KubernetesConfigs(flags, environment)
        do {
            address = try SynchronizationAddress(written ?? ":local", isFile: configs.isFile)
        } catch { throw UsageError("\(origin): \(error)") }
        guard address == .local || !isLocal else {
            throw UsageError(
                "\(origin): a local repo always uses local locks. Specify a registry with --repo, or omit "
                    + "--synchronization and WERF_SYNCHRONIZATION")
        }
        var reason = "no mesh is configured. Specify its config with --mesh"
        guard try address != .mesh || SettingsFile.client(option: flags.mesh, unfit: { reason = $0 }) != nil else {
            throw UsageError("\(origin): \(reason)")
        }
    }

    private static func configured(_ flags: RepoOptions) throws -> String? {
        let repo = (try? RepositoryName(flags.repo))?.description ?? flags.repo
        return try SettingsFile.client(option: flags.mesh)?.lockPlace(of: repo)
    }

    /// Without a kubeconfig that stands in it, which holds keys.
    private static func shown(_ address: String) -> String {
        guard let data = address.firstRange(of: "@base64:") else { return address }
        return String(address[..<data.upperBound]) + "…"
    }

    /// They are those of the mesh's voters.
    var isMesh: Bool { address == .mesh }

    func files() throws -> any PublishLock { try FileLocks(home: home) }

    /// - Parameters:
    ///   - markers: of the repo that is published to.
    ///   - voters: where those of the mesh serve locks.
    ///   - ledger: theirs, which waits for them as long as publishing may.
    func locks(
        _ markers: MarkerImages, voters: @escaping @Sendable () async throws -> [String], ledger: (any Ledger)?,
        report: @escaping @Sendable (BuildEvent) -> Void
    ) throws -> any PublishLock {
        let news: @Sendable (LockNews) -> Void = { news in
            switch news {
            case .detail(let text): report(.detail(text))
            case .warning(let text): report(.warning(text))
            }
        }
        switch address {
        case .local: return try files()
        case .mesh:
            return HTTPLocks(LockServer(ofMesh: voters), tags: markers, now: Clock.milliseconds, report: news) {
                try await ledger?.requireReady()
            }
        case .server(let address):
            let server = LockServer(address, environment: configs.environment)
            return HTTPLocks(server, tags: markers, now: Clock.milliseconds, report: news)
        case .kubernetes(let address):
            do {
                return try ConfigMapLocks(
                    address, configs, now: { Clock.milliseconds() / 1_000 }, uuid: { UUID().uuidString.lowercased() },
                    report: news)
            } catch { throw UsageError("\(origin): \(error)") }
        }
    }
}
