// Writes images into an OCI layout, and finds them there by name.
import BlobStore
package import Digests
package import Images
package import SystemPackage

/// The layout's index is replaced last and atomically, so readers never see half an image. Images with other names are
/// kept.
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
    private let directory: LayoutDirectory

    private static let nameKey = ImageDocuments.referenceKey

    package init(_ export: ImageExport, at directory: FilePath) {
        self.export = export
        self.directory = LayoutDirectory(directory)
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
        let entries = try LayoutDirectory(directory).entries()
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
    package static func check(_ directory: FilePath) throws { _ = try LayoutDirectory(directory).knownEntries() }

    private func write(_ images: [ImageDocuments], as added: [Descriptor]) async throws {
        try Self.check(directory.path)
        try directory.create()
        for image in images { try await writeBlobs(of: image) }
        let names = Set(added.map { $0.annotations[Self.nameKey] })
        try directory.withLock {
            let kept = try directory.knownEntries().filter { !names.contains($0.annotations[Self.nameKey] ?? "") }
            try directory.write(index: kept + added)
        }
    }

    private func writeBlobs(of content: ImageDocuments) async throws {
        for (blob, layer) in content.layers where !directory.contains(blob) {
            try await export.blobs.fetchVerified(layer)
            let output = try OutputFile(directory.path(of: blob.digest))
            try PackedBlob.copy(blob, from: export.store.blobs) { try output.append($0) }
            try output.finish()
        }
        for document in content.documents where !directory.contains(document.descriptor) {
            try directory.write(document)
        }
    }
}
