// Asks the user's Docker daemon which layers it has, through the program `docker`.
import Digests
import Linux

/// A question that fails has no answer, and the caller then sends everything.
struct DaemonImages: Sendable {
    enum Storage: Sendable {
        /// It keeps unpacked layers by their chain, and refuses an archive that lacks another one.
        case classic
        /// It keeps blobs, and accepts an archive without some that it lacks.
        case containerd
    }

    /// The newest images, whose layers are compared.
    private static let inspectedMax = 200
    private static let outputBytesMax = 16 << 20
    private static let timeout = Duration.seconds(20)

    let program: String

    private func lines(_ arguments: String..., about images: [BlobDigest] = []) async throws -> [Substring]? {
        do {
            let command = try Command(user: program, arguments + images.map(\.description))
            let (status, bytes) = try await command.output(bytesMax: Self.outputBytesMax, timeout: Self.timeout)
            // `inspect` also fails if just one of its images has gone, and prints the others.
            return status == .exited(0) || images.count > 1
                ? String(decoding: bytes, as: UTF8.self).split(separator: "\n") : nil
        } catch  where !(error is CancellationError) { return nil }
    }

    /// Nil for another program that answers to the name, such as podman.
    func storage() async throws -> Storage? {
        guard let line = try await lines("info", "--format", "{{.Driver}} {{.DriverStatus}}")?.first,
            line.first?.isLetter == true
        else { return nil }
        return line.contains("io.containerd.snapshotter") ? .containerd : .classic
    }

    /// The newest first. An ID is the digest of the config in the classic storage, and of the manifest in containerd.
    func ids() async throws -> [BlobDigest] {
        var seen: Set<BlobDigest> = []
        let ids = try await lines("image", "ls", "--quiet", "--no-trunc")?.compactMap { BlobDigest($0) } ?? []
        return ids.filter { seen.insert($0).inserted }
    }

    /// The diff IDs of each image, lowest first.
    func layers(of images: [BlobDigest]) async throws -> [[BlobDigest]] {
        guard !images.isEmpty else { return [] }
        let format = "{{range .RootFS.Layers}}{{.}} {{end}}"
        let found = try await lines(
            "image", "inspect", "--format", format, about: Array(images.prefix(Self.inspectedMax)))
        return found?.map { $0.split(separator: " ").compactMap { BlobDigest($0) } } ?? []
    }
}
