// Writes one output of a remote client into the store's work area, sends it, and removes it.
import BlobStore
import Digests
import Glibc
import GoCompat
import Images
import Layers
import Linux
import Publishing
import Stages
import SystemPackage

/// Its calls block.
struct ClientOutputWriter: Sendable {
    let images: [FinishedImage]
    let sourceDate: Int64?
    let isMultiPlatform: Bool
    let provenance: Provenance?
    let export: ImageExport
    let store: Store
    let client: any OutputClient

    /// - Parameter place: of the exporter in the request.
    func write(_ output: ClientOutput, at place: Int) async throws -> (response: [String: String], summary: String) {
        let writer = writer(for: output)
        switch output.kind {
        case .image:
            let (identity, summary) = try await writer.write(output.pushes ? .registry : .nowhere, output.image)
            return (Self.response(identity, names: output.image.names.map(\.text)), summary)
        case .oci, .docker:
            let isForDocker = output.kind == .docker
            let response = try await sendArchive(to: place) { stream in
                let written = try await writer.write(
                    isForDocker ? .dockerArchive(stream) : .ociArchive(stream), output.image)
                return Self.response(written.identity, names: output.image.names.map(\.normal))
            }
            return (response, "sent the image to the client as \(isForDocker ? "a Docker" : "an OCI") archive")
        case .tar:
            _ = try await sendArchive(to: place) { stream in
                _ = try await writer.write(.archive(stream), splitsPlatforms: output.splitsPlatforms)
                return [:]
            }
            return ([:], "sent the files to the client as a tar archive")
        case .local: return ([:], try await sendDirectory(to: place, writer, splitsPlatforms: output.splitsPlatforms))
        }
    }

    private func writer(for output: ClientOutput) -> OutputWriter {
        var writer = OutputWriter(
            images: images, labels: [:], sourceDate: output.sourceDate(otherwise: sourceDate), export: export,
            store: store, loader: nil, isMultiPlatform: isMultiPlatform, willWrite: { _ in })
        guard output.hasProvenance, let provenance else { return writer }
        if output.kind.isImage {
            writer.isMultiPlatform = true
            writer.attestation = provenance.attestation(of: output.image.names, isArtifact: output.isArtifact)
        } else {
            let sharesTop = isMultiPlatform && output.splitsPlatforms == false
            writer.addedFile = { image in
                let infix = sharesTop ? "." + image.platform.description.replacing("/", with: "_") : ""
                let statement = provenance.statement(
                    about: try await files(of: image), for: image.platform)
                return ("provenance\(infix).json", statement)
            }
        }
        return writer
    }

    /// `write` gives the exporter's response.
    private func sendArchive(
        to place: Int, _ write: (StreamDestination) async throws -> [String: String]
    ) async throws -> [String: String] {
        try await withTemporaryDirectory { directory in
            let path = directory.appending("archive.tar")
            // `StreamDestination.file` would wait until the bytes are on the disk.
            let file = try FileDescriptor.open(
                path, .writeOnly, options: [.create, .exclusiveCreate, .closeOnExec], permissions: .ownerReadWrite)
            defer { try? file.close() }
            let response = try await write(.descriptor(file.rawValue))
            try await client.send(file: path, to: place, metadata: response)
            return response
        }
    }

    private func sendDirectory(to place: Int, _ writer: OutputWriter, splitsPlatforms: Bool?) async throws -> String {
        try await withTemporaryDirectory { directory in
            let deviceCount = try await writer.files(splitsPlatforms: splitsPlatforms)
                .write(into: directory, dated: writer.sourceDate)
            let openedCount = geteuid() == 0 ? 0 : try WrittenTree(directory).makeReadable()
            try await client.send(directory: directory, to: place)
            return "sent the files to the client" + (deviceCount == 0 ? "" : " (device files left out: \(deviceCount))")
                + (openedCount == 0
                    ? "" : " (made readable for their owner, as the server is not root: \(openedCount))")
        }
    }

    /// The regular files of one platform: the subjects of provenance.json.
    private func files(of image: FinishedImage) async throws -> [Provenance.Subject] {
        try await withTemporaryDirectory { directory in
            let writer = OutputWriter(
                images: [image], labels: [:], sourceDate: nil, export: export, store: store, loader: nil,
                willWrite: { _ in })
            try await writer.files(splitsPlatforms: false).write(into: directory)
            return try WrittenTree(directory).digests()
        }
    }

    /// Closed to other users of the host: an image's files keep their setuid bits.
    private func withTemporaryDirectory<Value>(_ body: (FilePath) async throws -> Value) async throws -> Value {
        let path = store.work.temporaryPath("output")
        try Kernel.makeDirectory(FileName(path.string), at: Kernel.workingDirectory, mode: 0o700)
        // What can't be removed now goes with the work area.
        defer { try? TreeRemoval.remove(path) }
        return try await body(path)
    }

    /// buildx takes the config's digest for `--iidfile` and `-q`, or without one the image's. It decodes the descriptor
    /// for `--metadata-file`, and to join the images of several nodes.
    private static func response(_ identity: ImageIdentity, names: [String]) -> [String: String] {
        var response = [
            "containerimage.digest": identity.descriptor.digest.description,
            "containerimage.descriptor": Base64.encode(identity.descriptor.json.bytes),
        ]
        response["containerimage.config.digest"] = identity.config?.description
        if !names.isEmpty { response["image.name"] = names.joined(separator: ",") }
        return response
    }
}
