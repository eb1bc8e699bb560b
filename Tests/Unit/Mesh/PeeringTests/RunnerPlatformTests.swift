// What the executor does with a step of a platform that its host cannot run.
import BlobStore
import Digests
import Executor
import Fetching
import Linux
import Registry
import Stages
import SystemPackage
import TestSupport
import Testing

struct NoInputs: StageInputs {
    struct Absent: Error {}

    func snapshot(of stage: StageIndex, _ key: ContextKey) throws -> ContextSnapshot { throw Absent() }
    func file(_ remote: RemoteFile, of stage: StageIndex, into directory: FilePath) throws -> FetchedFile {
        throw Absent()
    }
    func secret(_ id: String, of stage: StageIndex) -> [UInt8]? { nil }
    func sshExchange(_ id: String) throws -> SSHExchange { throw Absent() }
    func contextName(of stage: StageIndex, _ key: ContextKey) throws -> String { throw Absent() }
}

@Suite(.tags(.io)) struct `A step of a platform that the host cannot run` {
    /// Runs `work` on a layer that cannot be fetched.
    private func run(_ work: StapelWork) async throws {
        let temporary = try TemporaryStore()
        defer { withExtendedLifetime(temporary) {} }
        let registry = RegistryClient(RegistryConfiguration(now: { 0 }, jitter: { 0 }, logger: quiet))
        let runner = NodeRunner(
            store: temporary.store,
            fetcher: LayerFetcher(store: temporary.store, registry: registry),
            runtimes: RuntimeChoice(preferred: nil) { _ in }, inputs: NoInputs(), threads: BlockingThreads(count: 1),
            stateRoot: temporary.store.root.appending("state").string)
        let order = ExecRequest(
            stage: StageIndex(image: 0, number: 1),
            title: StageTitle(image: "app", name: "install", text: "", place: ""),
            digest: nil, work: .stapel(work),
            parent: StageContent(root: .scratch, layers: [LayerID(diffID: BlobDigest(of: [1]), byteCount: 1)]),
            sources: [:], isRemembered: false, origins: StepOrigins(platform: "linux/sparc64", below: [], sources: [:]))
        _ = try await runner.run(order, report: { _ in }, began: {})
    }

    @Test func `fails before its layers are fetched`() async {
        let error = await #expect(throws: BuildingError.self) {
            try await run(StapelWork(commands: StapelCommands(language: .bash, items: ["true"])))
        }
        #expect(error?.description.contains("cannot run linux/sparc64 programs") == true, "\(error as Any)")
    }

    @Test func `goes on to its layers when it starts no program`() async {
        let error = await #expect(throws: (any Error).self) { try await run(StapelWork(emptied: ["/tmp"])) }
        #expect("\(error as Any)".contains("is missing from the store"))
    }
}
