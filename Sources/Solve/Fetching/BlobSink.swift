// Takes files into a store, each as the blob of its SHA-256.

package import BlobStore
import FileTrees

// Safety: bytes are written within the call that gives them.

package struct BlobSink: FileSink {
    private let blobs: BlobDirectory
    private var writer: BlobWriter?

    package init(_ blobs: BlobDirectory) { self.blobs = blobs }

    package mutating func begin(_ index: Int, byteCount: Int) throws { writer = try blobs.begin() }

    package mutating func take(_ bytes: RawSpan) throws {
        try unsafe bytes.withUnsafeBytes { try unsafe writer?.append($0) }
    }

    package mutating func end() throws { _ = try writer.take()?.finish() }
}
