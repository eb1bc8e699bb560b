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

    /// An image gets another version when it is removed and comes back, and also when it gets a tag.
    struct Version: Hashable, Sendable {
        let id: BlobDigest
        /// One word: the ID, `@`, and the time of the last tag.
        let text: String

        init?(_ text: Substring) {
            let words = text.split(separator: "@")
            // Go's zero time is in the year 1.
            guard words.count == 2, let id = BlobDigest(words[0]), !words[1].hasPrefix("\"0001-") else { return nil }
            self.id = id
            self.text = String(text)
        }
    }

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

    /// The newest first.
    func ids() async throws -> [BlobDigest] {
        var seen: Set<BlobDigest> = []
        let ids = try await lines("image", "ls", "--quiet", "--no-trunc")?.compactMap { BlobDigest($0) } ?? []
        return ids.filter { seen.insert($0).inserted }
    }

    /// The versions of those of `images` that the daemon has.
    func versions(of images: [BlobDigest]) async throws -> [Version] {
        try await inspect(images, format: "{{.Id}}@{{json .Metadata.LastTagTime}}").compactMap(Version.init)
    }

    /// The diff IDs of each image, lowest first.
    func layers(of images: [BlobDigest]) async throws -> [[BlobDigest]] {
        try await inspect(images, format: "{{range .RootFS.Layers}}{{.}} {{end}}").map {
            $0.split(separator: " ").compactMap { BlobDigest($0) }
        }
    }

    private func inspect(_ images: [BlobDigest], format: String) async throws -> [Substring] {
        guard !images.isEmpty else { return [] }
        return try await lines("image", "inspect", "--format", format, about: Array(images.prefix(Self.inspectedMax)))
            ?? []
    }
}
