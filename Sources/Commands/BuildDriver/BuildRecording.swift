// Records a build on the nodes of its mesh. Nothing here can fail the build.
import BlobStore
import BuildRecords
import CommandOptions
import CommandSupport
import Fetching
import MeshAccess
import MeshProtocol
import NodeState
import PKI
import PeerConnections
import ProjectLoading
import Projects
import RPC
import Reports
import Settings
import Solver
import Synchronization
import SystemPackage

/// Passes a process's events on to the record of the build that is running, if there is one. It hides the
/// passwords of proxies in them first.
final class RecordTap: Sendable {
    private static let earlyWarningsMax = 100

    private let state = Mutex<(recorder: BuildRecorder?, earlyWarnings: [BuildEvent])>((nil, []))
    private let secrets = Mutex<Set<[UInt8]>>([])
    private let proxies = Mutex<(passwords: Set<[UInt8]>, mask: SecretMask)>(([], SecretMask(values: [])))
    let hasReachedMesh = Atomic(false)

    /// Of the secrets that `hide` got.
    var mask: SecretMask { SecretMask(values: secrets.withLock { Array($0) }) }

    var proxyMask: SecretMask { proxies.withLock { $0.mask } }

    private var current: BuildRecorder? { state.withLock { $0.recorder } }

    /// Notes each event, and then reports it.
    func passing(to report: @escaping @Sendable (BuildEvent) -> Void) -> @Sendable (BuildEvent) -> Void {
        { event in
            let event = self.proxyMask.hidingValues(in: event)
            self.note(event)
            report(event)
        }
    }

    private func note(_ event: BuildEvent) {
        if let current { return current.note(event) }
        guard case .warning = event else { return }
        state.withLock { if $0.earlyWarnings.count < Self.earlyWarningsMax { $0.earlyWarnings.append(event) } }
    }

    /// For a remote caller's secrets, which are asked for after the record has begun, and are the only ones of its build.
    func hide(_ secret: [UInt8]) {
        secrets.withLock { secrets in
            secrets.insert(secret)
            current?.replaceMask(by: SecretMask(values: Array(secrets)))
        }
    }

    /// A step's node hides those in the step's own variables. These are also for other steps, for git and for errors.
    func hideProxyPasswords(_ passwords: [[UInt8]]) {
        guard !passwords.isEmpty else { return }
        proxies.withLock {
            $0.passwords.formUnion(passwords)
            $0.mask = SecretMask(values: Array($0.passwords))
        }
    }

    func connect(_ recorder: BuildRecorder?) {
        for event in state.withLock({ exchange(&$0, with: (recorder, [])) }).earlyWarnings { recorder?.note(event) }
    }
}

struct BuildRecording {
    private let mesh: MeshBuild
    private let recorder: BuildRecorder
    private let replicator: RecordReplicator
    private let spools: [FilePath]
    /// Only nodes that build the client's class keep its records.
    private let hasKeepers: Bool

    /// Nil where the client's config turns records off.
    init?(_ mesh: MeshBuild, _ opened: OpenedProject, _ targets: [BuildTarget]) {
        guard mesh.client.settings.records else { return nil }
        let mask = SecretMask(opened.project.images, environment: mesh.environment.variables)
        self.init(mesh, project: opened.project.name, revision: opened.revision, mask: mask, targets)
    }

    /// Records a served build that has failed before it reached the mesh: its bake would be listed without the cause.
    static func record(earlyFailure text: String, in environment: BuildEnvironment) async {
        guard !environment.recordTap.hasReachedMesh.load(ordering: .relaxed), !environment.signals.isStopped else {
            return
        }
        _ = try? await environment.withMesh { connection in
            let mesh = MeshBuild(connection, environment)
            let mask = environment.recordTap.mask
            await BuildRecording(mesh, project: Project.dockerName, revision: ("", ""), mask: mask, [])?.finish(
                failure: text)
        }
    }

    private init?(
        _ mesh: MeshBuild, project: String, revision: (source: String, commit: String), mask: SecretMask,
        _ targets: [BuildTarget]
    ) {
        guard mesh.client.settings.records else { return nil }
        let environment = mesh.environment
        let links = mesh.client.links
        var summary = mesh.summary
        summary.project = project
        summary.source = revision.source
        summary.commit = revision.commit
        summary.repo = environment.flags.repo
        summary.images = targets.map(\.displayName)
        summary.startedAt = Clock.milliseconds()
        if let job = mesh.client.own.subject.job {
            summary.job = job.link
            summary.branch = job.branch
        }
        environment.attribution?.describe(&summary)
        self.mesh = mesh
        hasKeepers = !mesh.nodes.recordKeepers.isEmpty
        let spools = RecordStream.allCases.map { _ in environment.store.work.temporaryPath("record") }
        var unused = spools
        self.spools = spools
        let names = targets.map(\.displayName)
        recorder = BuildRecorder(
            summary, images: zip(names, targets).map { ImageEntry(name: $0, needs: $1.needs.map { names[$0] }) },
            mask: mask, clock: links.system.clock, backlog: { mesh.workers.backlog },
            spool: { unused.removeLast() })
        replicator = RecordReplicator(
            recorder, nodes: { mesh.nodes.recordKeepers }, call: links.recordCall,
            cancel: { environment.signals.stop() })
    }

    func run(
        _ build: () async throws -> BuildOutcome, whileFlushing other: @escaping @Sendable (BuildOutcome) async -> Void
    ) async throws -> BuildOutcome {
        let environment = mesh.environment
        if hasKeepers { environment.report(.recording(id: mesh.name, link: link)) }
        environment.recordTap.connect(recorder)
        defer { environment.recordTap.connect(nil) }
        var outcome: BuildOutcome
        do {
            async let _: Void = replicator.run { [mesh] in mesh.slowdown }
            outcome = try await build()
        } catch {
            await finish(failure: "\(error)")
            throw error
        }
        if outcome.failure != nil, let name = recorder.cancelledBy {
            outcome.failure = "cancelled by \(PeerIdentity.certified(name)) with `weft mesh cancel`"
        }
        let isIrreproducible = outcome.verification?.different ?? 0 > 0
        let ended = outcome
        async let done: Void = other(ended)
        await finish(failure: outcome.errorMessage ?? (isIrreproducible ? "some stages are not reproducible" : nil))
        await done
        return outcome
    }

    private var link: String {
        let page = DashboardSettings.page(ofBuild: mesh.name)
        return mesh.nodes.dashboardURL.map { $0 + page }
            ?? "http://\(DashboardSettings.loopback)\(page) (or `weft mesh dashboard \(mesh.name.prefix(8))`)"
    }

    private func finish(failure: String?) async {
        defer { for path in spools { HostDirectory.removeTree(path) } }
        recorder.finish(
            failure == nil ? .succeeded : mesh.environment.signals.isStopped ? .cancelled : .failed,
            error: mesh.environment.hidingProxyPasswords(in: failure ?? ""))
        guard let problem = await replicator.flush(), hasKeepers else { return }
        mesh.environment.report(.warning("the record of build \(mesh.name) is incomplete: \(problem)"))
    }
}
