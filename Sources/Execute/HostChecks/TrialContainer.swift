// A container that runs a trivial program the way a RUN step does, in a temporary store beside the real one.
import BlobStore
import BuildDriver
import Executor
import FoundationEssentials
import Linux
import Sandbox
import SystemPackage

struct TrialContainer {
    private static let timeout = Duration.seconds(60)
    private static let mapsBytesMax = 16 << 20

    private let store: Store
    private var stateRoot: String { RuntimeState.root(of: store.work.path) }

    /// `directory` exists and is on the file system of the real store. `remove` leaves it as it was.
    init(in directory: String) throws {
        store = try Store(root: FilePath(directory).appending(".weft-doctor-" + UUID().uuidString.lowercased()))
    }

    var path: String { store.root.string }
    var freeBytes: Int64 { store.freeBytes }

    func remove() {
        try? FileManager.default.removeItem(atPath: stateRoot)
        try? store.close()
        try? TreeRemoval.remove(store.root)
    }

    /// Throws why the program did not run to a successful end.
    func run(with runtime: Runtime, network: RunRequest.Network) async throws {
        try RuntimeState.makeDirectory()
        let place = try RunPlace(in: store)
        defer { place.remove() }
        let image = store.work.path.appending("image").string
        try Self.writeImage(to: image)
        let overlay = Overlay(
            lower: [image], writable: Overlay.Writable(upper: place.upper.string, work: place.work.string))
        let outcome = try await withOverlay(overlay, at: place.merged.string) { merged in
            var request = RunRequest(
                rootfs: merged, workDirectory: place.bundle.string, stateRoot: stateRoot,
                id: "weft-doctor-" + UUID().uuidString.lowercased(), arguments: ["/program", "--version"])
            request.network = network
            request.limits.time = Self.timeout
            return try await runtime.run(request) { _, _ in }
        }
        guard outcome.exitCode == 0 else {
            throw SandboxError.runtime("a test program in a container exited with \(outcome.exitCode)")
        }
    }

    /// glibc's dynamic loader is the one program that every host of weft has and that needs no library.
    private static func writeImage(to directory: String) throws {
        guard try Kernel.makeDirectoryIfAbsent(try FileName(directory), at: Kernel.workingDirectory, mode: 0o755)
        else { return }
        let maps = try Kernel.readAll(Handle.open(path: "/proc/self/maps"), limit: mapsBytesMax)
        let paths = String(decoding: maps, as: UTF8.self).split(separator: "\n").map { $0.drop { $0 != "/" } }
        guard let loader = paths.first(where: { FilePath(String($0)).lastComponent?.string.hasPrefix("ld-") == true })
        else { throw SandboxError.host("cannot find the dynamic loader in /proc/self/maps") }
        let program = try Data(contentsOf: URL(fileURLWithPath: String(loader)))
        try Kernel.writeFile(try FileName(directory + "/program"), Array(program), mode: 0o700)
    }
}
