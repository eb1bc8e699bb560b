// How pushes and what came from elsewhere are kept.
package import BlobStore
package import Digests
import Images

extension StoredContents {
    package func beginBlob() throws -> sending BlobWriter { try store.blobs.begin() }

    package func size(_ digest: BlobDigest) -> Int64? { try? store.blobs.verifiedSize(digest) }

    package func link(_ digest: BlobDigest, to repo: RepoName, isFetched: Bool) throws {
        // A file that was made just before the host went down may be empty afterwards, and would be believed.
        try store.blobs.sync([digest])
        if isFetched { try folder(repo).noteFetched(digest, true) } else { try folder(repo).addBlob(digest) }
    }

    package func unlink(_ digest: BlobDigest, from repo: RepoName) throws -> Bool {
        try folder(repo).removeBlob(digest)
    }

    package func put(_ manifest: StoredManifest, tag: String?, to repo: RepoName) throws {
        try keep(manifest)
        // What a reader finds by a link is there: blobs first, then links, the tag last.
        try store.blobs.sync([manifest.digest] + manifest.parts.map(\.digest))
        let folder = folder(repo)
        if let subject = manifest.links.subject { try folder.addReferrer(manifest.digest, of: subject) }
        try folder.addManifest(manifest.digest, manifest.mediaType)
        try folder.noteFetched(manifest.digest, false)
        if let tag { try folder.setTag(tag, manifest.digest) }
    }

    private func keep(_ manifest: StoredManifest) throws {
        // Read, and so verified: one of before a crash may be cut.
        if (try? store.blobs.read(manifest.digest, atMost: Manifest.bytesMax)) != nil { return }
        try store.blobs.write(expecting: manifest.digest) { try $0.append(manifest.bytes) }
    }

    package func removeTag(_ tag: String, from repo: RepoName) throws -> Bool { try folder(repo).removeTag(tag) }

    package func removeManifest(_ digest: BlobDigest, from repo: RepoName) throws -> Bool {
        try removeManifest(digest, among: folder(repo).tags(), from: repo)
    }

    /// `tags`: all that may name it.
    func removeManifest(_ digest: BlobDigest, among tags: [String], from repo: RepoName) throws -> Bool {
        let folder = folder(repo)
        guard folder.hasManifest(digest) else { return false }
        for tag in tags where try folder.tag(tag) == digest { _ = try folder.removeTag(tag) }
        if let bytes = try? store.blobs.look(at: digest, atMost: Manifest.bytesMax),
            let subject = try? StoredManifest(bytes, contentType: nil).links.subject
        {
            try folder.removeReferrer(digest, of: subject)
        }
        try folder.noteFetched(digest, false)
        return try folder.removeManifest(digest)
    }

    package func remember(_ manifest: StoredManifest, tag: String?, of repo: RepoName) throws {
        try keep(manifest)
        let folder = folder(repo)
        if !folder.hasManifest(manifest.digest) {
            if let subject = manifest.links.subject { try folder.addReferrer(manifest.digest, of: subject) }
            try folder.noteFetched(manifest.digest, true)
            try folder.addManifest(manifest.digest, manifest.mediaType)
        }
        if let tag, try folder.seenTag(tag) != manifest.digest { try folder.setSeenTag(tag, manifest.digest) }
    }

    package func rememberedTag(_ tag: String, of repo: RepoName) throws -> BlobDigest? {
        try folder(repo).seenTag(tag)
    }

    package func rememberedTags(of repo: RepoName) throws -> [String] { try folder(repo).seenTags() }

    package func download(
        _ digest: BlobDigest, size: Int64, after patience: inout PartialBlobTimeout
    ) throws -> PartialBlob? {
        try store.blobs.partial(digest, size: size, after: &patience)
    }
}
