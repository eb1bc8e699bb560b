// A trial step in a temporary store beside the real one.
import BlobStore
import Executor
import FoundationEssentials
import Linux
import Sandbox
import SystemPackage

struct TrialContainer {
    private static let timeout = Duration.seconds(60)

    private let store: Store
    private var stateRoot: String { RuntimeState.root(of: store.work.path) }

    /// `directory` exists and is on the file system of the real store. `remove` leaves it as it was.
    init(in directory: String) throws {
        store = try Store(root: FilePath(directory).appending(".weft-doctor-" + UUID().uuidString.lowercased()))
    }

    var path: String { store.root.string }
    var freeBytes: Int64 { store.freeBytes }
    var diskBytes: Int64 { store.diskBytes }

    func remove() {
        try? FileManager.default.removeItem(atPath: stateRoot)
        try? store.close()
        try? TreeRemoval.remove(store.root)
    }

    /// Throws why the program did not run to a successful end.
    func run(with runtime: Runtime, network: RunRequest.Network) async throws {
        try RuntimeState.makeDirectory()
        try await TrialStep(store: store, stateRoot: stateRoot)
            .run(with: runtime, network: network, limits: StepLimits(time: Self.timeout))
    }
}
