// Writes the outputs of one built image.
import BlobStore
import Digests
import Images
import Layers
import Publishing
import Stages
import SystemPackage

// Safety: sinks get bytes for the length of a call only.

/// Its calls block.
struct OutputWriter: Sendable {
    /// One for each platform, at least one.
    let images: [FinishedImage]
    let labels: [String: String]
    let sourceDate: Int64?
    let export: ImageExport
    let store: Store
    let loader: DockerLoader?
    /// One platform, too, gets an index or a directory of its own.
    var isMultiPlatform = false
    /// Needs an index: `isMultiPlatform`, or several platforms.
    var attestation: ImageAttestation?
    /// Gives a file for the top of a platform's files.
    var addedFile: (@Sendable (FinishedImage) async throws -> (name: String, bytes: [UInt8]))?
    /// Called when nothing but the writing is left to do for a stream.
    let willWrite: @Sendable (StreamDestination) throws -> Void

    /// Gives what the first name stands for, and a line for people.
    func write(
        _ target: BuildOutput.ImageTarget, _ options: ImageOptions
    ) async throws -> (identity: ImageIdentity, summary: String) {
        let export = export.compressing(as: options.compression)
        let content = try await content(for: options, export)
        let style = ImageStyle(
            isOCI: options.usesOCITypes ?? false, annotations: options.annotations, attestation: attestation)
        let names = options.names
        let title = names.isEmpty ? "the image" : names.map(DockerArchive.familiar).joined(separator: ", ")
        func archive(isForDocker: Bool) async throws -> LayoutArchive {
            try await LayoutArchive(
                export.documents(of: content, style: style), names: names, isForDocker: isForDocker, from: export)
        }
        switch target {
        case .nowhere: return (try await export.identity(of: content, style: style), "kept \(title) in the build cache")
        case .registry:
            let pushed = try await export.push(content, style: style, to: names, byDigest: options.pushesByDigest)
            let places = zip(names, pushed).map {
                "\(options.pushesByDigest ? $0.repository.description : $0.normal)@\($1.descriptor.digest)"
            }
            guard let first = pushed.first else { throw PublishingError("the image can't be pushed without a name") }
            return (first, "pushed " + places.joined(separator: ", "))
        case .daemon:
            let archive = try await archive(isForDocker: true)
            try await unsafe (loader ?? DockerLoader()).load { try await unsafe archive.write(to: $0) }
            return (archive.identity, "loaded \(title) into Docker")
        case .dockerArchive(let stream), .ociArchive(let stream):
            let isForDocker = target == .dockerArchive(stream)
            let archive = try await archive(isForDocker: isForDocker)
            try willWrite(stream)
            try await unsafe stream.write { try await unsafe archive.write(to: $0) }
            return (archive.identity, "wrote \(title) to \(stream) as \(isForDocker ? "a Docker" : "an OCI") archive")
        case .ociDirectory(let path):
            let image = try await export.documents(of: content, style: style)
            try path.createDirectory()
            try await OCILayout(export, at: path).write(image, names: names)
            return (image.identity, "wrote \(title) to \(path) as an OCI layout")
        }
    }

    private func content(for options: ImageOptions, _ export: ImageExport) async throws -> ExportedContent {
        var changes = ImageExport.Changes()
        changes.labels = labels
        changes.sourceDate = sourceDate
        changes.rewritesTimestamps = options.rewritesTimestamps
        changes.forcesCompression = options.forcesCompression
        var entries: [(platform: Platform, image: ExportedImage)] = []
        for image in images.sorted(by: { $0.platform < $1.platform }) {
            entries.append((image.platform, try await export.image(of: image, with: changes)))
        }
        return entries.count == 1 && !isMultiPlatform ? .image(entries[0].image) : .index(entries)
    }

    /// Gives a line for people. As in BuildKit, the source date is the time of every file.
    func write(_ target: BuildOutput.FilesTarget, splitsPlatforms: Bool?) async throws -> String {
        let files = try await files(splitsPlatforms: splitsPlatforms)
        switch target {
        case .archive(let stream):
            try willWrite(stream)
            try await unsafe stream.write { try unsafe files.writeTar(dated: sourceDate, to: $0) }
            return "wrote the files to \(stream) as a tar archive"
        case .directory(let path):
            try path.createDirectory()
            let deviceCount = try files.write(into: path, dated: sourceDate)
            return "wrote the files to \(path)" + (deviceCount == 0 ? "" : " (device files left out: \(deviceCount))")
        }
    }

    func files(splitsPlatforms: Bool?) async throws -> FlatFileSystem {
        let splitsPlatforms = splitsPlatforms ?? (isMultiPlatform || images.count > 1)
        let files = try FlatFileSystem(spoolingAt: store.work.temporaryPath("files")) { try Task.checkCancellation() }
        for image in images {
            try await export.addLayers(of: image, to: files)
            if let file = try await addedFile?(image) { try Self.add(file.name, file.bytes, to: files) }
            let subdirectory = splitsPlatforms ? image.platform.description.replacing("/", with: "_") : nil
            guard let path = files.finishImage(in: subdirectory) else { continue }
            throw PublishingError(
                "\(image.platform) and another platform both have \(path): remove platform-split=false, or give the "
                    + "files different names")
        }
        return files
    }

    private static func add(_ name: String, _ bytes: [UInt8], to files: FlatFileSystem) throws {
        var layer: [UInt8] = []
        let archive = try unsafe FileArchive { unsafe layer += $0 }
        try archive.begin(name, size: Int64(bytes.count))
        try archive.append(bytes)
        try archive.close()
        try files.add(ByteSource(layer), expecting: BlobDigest(of: layer))
    }
}
