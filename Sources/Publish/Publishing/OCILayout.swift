// A directory of images as the OCI image layout says (image-spec, image-layout.md): oci-layout, index.json, blobs.
import BlobStore
package import Digests
import Glibc
package import Images
import Layers
import Linux
package import SystemPackage

// Safety: paths are passed to system calls for the length of the call only.

package struct OCILayout: Sendable {
    /// An image and its name in the layout.
    package struct Entry: Sendable {
        package let content: ExportedContent
        /// `org.opencontainers.image.ref.name`
        package let name: String

        package init(content: ExportedContent, name: String) {
            self.content = content
            self.name = name
        }
    }

    private let export: ImageExport
    private let directory: FilePath

    private static let nameKey = ImageDocuments.referenceKey
    /// Bytes of a known layout's index.
    private static let indexBytesMax = Manifest.bytesMax

    package init(_ export: ImageExport, at directory: FilePath) {
        self.export = export
        self.directory = directory
    }

    /// Adds `entries` to the layout, which is made where there is none; an image of the same name is replaced. The
    /// index is replaced last and atomically, so readers never see half an image.
    package func write(_ entries: [Entry]) async throws {
        var images: [ImageDocuments] = []
        for entry in entries {
            images.append(try await export.documents(of: entry.content, style: ImageStyle(isOCI: true)))
        }
        try await write(images, as: zip(images, entries).map { $0.entry(annotatedWith: [Self.nameKey: $1.name]) })
    }

    /// The same for one image under the tags of `names`, or as `latest` without any.
    package func write(_ image: ImageDocuments, names: [ImageReference]) async throws {
        var tags: Set<String> = []
        let entries = names.filter { tags.insert($0.target).inserted }.map(image.entry(named:))
        try await write([image], as: names.isEmpty ? [image.entry(annotatedWith: [Self.nameKey: "latest"])] : entries)
    }

    /// What `write` makes in `directory`, which may hold other files, too.
    package static func paths(in directory: FilePath) -> [String] {
        ["oci-layout", "index.json", "blobs"].map { directory.appending($0).string }
    }

    /// The digest of the image with this tag or full name. As in buildx, a layout's only image stands for any.
    package static func digest(of name: String, in directory: FilePath) throws -> BlobDigest {
        let entries = try entries(ofIndex: directory.appending("index.json"))
        let named = [ImageDocuments.fullNameKey, nameKey].flatMap { key in
            entries.filter { $0.annotations[key] == name }
        }
        if let entry = named.first ?? (entries.count == 1 ? entries[0] : nil) { return entry.digest }
        let known = entries.prefix(10).map { entry in entry.annotations[nameKey].map { ":" + $0 } ?? "@\(entry.digest)"
        }
        throw PublishingError(
            "it has no image \"\(name)\""
                + (known.isEmpty ? "" : ": end the address in " + known.joined(separator: " or ")))
    }

    /// Throws if `write` would refuse what is at `directory`.
    package static func check(_ directory: FilePath) throws { _ = try knownIndex(in: directory) }

    private func write(_ images: [ImageDocuments], as added: [Descriptor]) async throws {
        try Self.check(directory)
        try Self.makeDirectory(directory)
        // The marker comes before any other file, or another writer would refuse the directory.
        let marker = directory.appending("oci-layout")
        try? FileDescriptor.open(
            marker, .writeOnly, options: [.create, .exclusiveCreate, .closeOnExec], permissions: .ownerReadWrite
        ).close()
        try write(ImageDocuments.layoutVersion, to: marker)
        for path in [directory.appending("blobs"), blobs] { try Self.makeDirectory(path) }
        for image in images { try await writeBlobs(of: image) }
        let names = Set(added.map { $0.annotations[Self.nameKey] })
        // Not every file system has locks.
        let lock = try? Flock(directory: blobs)
        try? lock?.wait()
        defer { lock?.release() }
        let kept = try Self.knownIndex(in: directory).filter { !names.contains($0.annotations[Self.nameKey] ?? "") }
        try write(
            ManifestIndex(mediaType: .ociIndex, manifests: kept + added).encoded().bytes,
            to: directory.appending("index.json"))
    }

    private var blobs: FilePath { directory.appending("blobs").appending("sha256") }

    private func writeBlobs(of content: ImageDocuments) async throws {
        for (blob, layer) in content.layers where !exists(blob) {
            let file = try await export.blobs.open(layer)
            let output = try OutputFile(blobs.appending(blob.digest.hex))
            try PackedBlob.copy(blob, file) { try output.append($0) }
            try output.finish()
        }
        for document in content.documents where !exists(document.descriptor) {
            try write(document.bytes, to: blobs.appending(document.digest.hex))
        }
    }

    private func exists(_ blob: Descriptor) -> Bool {
        var status = stat()
        return unsafe stat(blobs.appending(blob.digest.hex).string, &status) == 0 && status.st_size == blob.size
    }

    private func write(_ bytes: [UInt8], to path: FilePath) throws {
        let output = try OutputFile(path)
        try output.append(bytes)
        try output.finish()
    }

    // MARK: What is there

    /// The images of a layout that is there already; nothing else is written into.
    private static func knownIndex(in directory: FilePath) throws -> [Descriptor] {
        var status = stat()
        guard unsafe stat(directory.string, &status) == 0 else { return [] }
        guard try !Directory(directory).names().isEmpty else { return [] }
        guard unsafe stat(directory.appending("oci-layout").string, &status) == 0 else {
            throw PublishingError(
                "\(directory) is not empty and is not an OCI layout: specify an empty or new directory")
        }
        let path = directory.appending("index.json")
        guard unsafe stat(path.string, &status) == 0 else { return [] }
        return try entries(ofIndex: path)
    }

    private static func entries(ofIndex path: FilePath) throws -> [Descriptor] {
        do {
            if case .index(let index) = try ManifestDocument(read(path), contentType: nil) { return index.manifests }
        } catch let error as ImageError { throw PublishingError("\(path): \(error)") }
        throw PublishingError("\(path) is not an image index")
    }

    private static func read(_ path: FilePath) throws -> [UInt8] {
        let file: FileDescriptor
        do { file = try FileDescriptor.open(path, .readOnly, options: [.closeOnExec, .nonBlocking]) } catch {
            throw PublishingError("cannot open \(path): \(error)")
        }
        let blob = OwnedBlob(file)
        let bytes = try blob.read(0, indexBytesMax + 1)
        guard bytes.count <= indexBytesMax else {
            throw PublishingError("\(path) has more than \(indexBytesMax) bytes")
        }
        return bytes
    }

    private static func makeDirectory(_ path: FilePath) throws {
        guard unsafe mkdir(path.string, 0o755) == 0 || errno == EEXIST else {
            throw PublishingError("create the directory \(path): \(Errno(rawValue: errno))")
        }
    }
}
