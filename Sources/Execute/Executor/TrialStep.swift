// Runs a trivial program to test the host.
package import BlobStore
import Linux
package import Sandbox
import Synchronization
import SystemPackage
import Tasks

/// `TrialStep` runs its program the way a RUN step runs: in a container, on an overlay in the store. It needs no image.
package struct TrialStep: Sendable {
    private static let fileBytesMax = 16 << 20
    private static let outputBytesMax = 200

    private let store: Store
    private let stateRoot: String
    private let mountPoints = MountPoints()

    package init(store: Store, stateRoot: String) {
        self.store = store
        self.stateRoot = stateRoot
        _ = try? Self.program()
    }

    /// Throws why the program did not run to a successful end.
    package func run(
        with runtime: Runtime, network: RunRequest.Network, users: StepUsers? = nil, limits: StepLimits
    ) async throws {
        let place = try StagePlace(in: store, mountPoints: mountPoints, users: users)
        defer { place.remove() }
        let image = try place.makeFolder("image")
        try Kernel.writeFile(try FileName(image.appending("program").string), try Self.program(), mode: 0o700)
        try await place.withRoot(on: [image.string], for: users) { merged in
            var request = RunRequest(
                rootfs: merged, workDirectory: try place.seen(place.makeFolder("bundle")), stateRoot: stateRoot,
                id: place.containerID, arguments: ["/program", "--version"])
            request.network = network
            request.users = users
            request.limits = limits
            let errors = Mutex<[UInt8]>([])
            let outcome = try await runtime.run(request) { kind, bytes in
                if kind.isError { errors.withLock { $0 += bytes.prefix(Self.outputBytesMax - $0.count) } }
            }
            // Other steps have used up the memory: the host is in order.
            guard outcome.exitCode != 0, !outcome.outOfSharedMemory else { return }
            let line = String(decoding: errors.withLock { $0 }, as: UTF8.self).split(separator: "\n").first
            throw SandboxError.runtime(
                "a test program in a container exited with \(outcome.exitCode)\(line.map { ": \($0)" } ?? "")")
        }
    }

    /// glibc's dynamic loader is the one program that every host of weft has and that needs no library. It is read early:
    /// after an upgrade of glibc, the mapped file is deleted.
    private static func program() throws -> [UInt8] {
        try loader.value {
            let maps = try Kernel.readAll(Handle.open(path: "/proc/self/maps"), limit: fileBytesMax)
            let paths = String(decoding: maps, as: UTF8.self).split(separator: "\n").map { $0.drop { $0 != "/" } }
            guard let path = paths.first(where: { FilePath(String($0)).lastComponent?.string.hasPrefix("ld-") == true })
            else { throw SandboxError.host("cannot find the dynamic loader in /proc/self/maps") }
            return try Kernel.readAll(Handle.open(path: String(path)), limit: fileBytesMax)
        }
    }

    private static let loader = OnceValue<[UInt8]>()
}
