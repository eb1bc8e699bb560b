// Reads the contents of a `LayerList` from a directory in which each is named by its SHA-256.

import Digests
import Linux
package import SystemPackage

// Safety: the buffer belongs to one object, which frees it once; its bytes are lent for the length of a call.

/// A content that is missing, or has other bytes than its name says.
package struct DamagedContent: Error {}

@safe package final class ContentFiles {
    private let directory: Directory
    private let verifies: Bool
    private let bytesMax: Int64
    private var byteCount: Int64 = 0
    private var hasher = Digests.Hasher(.sha256)
    private let buffer = UnsafeMutableRawBufferPointer.allocate(byteCount: 256 << 10, alignment: 4096)

    /// - Parameters:
    ///   - verifies: false if the caller checks a hash of all that it has read.
    ///   - bytesMax: of all that is read. A short list can name one large content many times.
    package init(in path: FilePath, verifies: Bool, bytesMax: Int64 = .max) throws {
        self.bytesMax = bytesMax
        directory = try Directory(path)
        self.verifies = verifies
    }

    deinit { unsafe buffer.deallocate() }

    /// Throws `DamagedContent`, possibly after `take` has had all the bytes.
    ///
    /// - Parameter begin: gets the size first.
    func read(
        _ digest: BlobDigest, begin: (Int64) throws -> Void, take: (UnsafeRawBufferPointer) throws -> Void
    ) throws {
        let file: OpenFile
        do { file = try directory.openFile(Array(digest.hex.utf8)) } catch {
            guard case .system(_, _, .noSuchFileOrDirectory) = error else { throw error }
            throw DamagedContent()
        }
        var rest = try file.status().size
        byteCount += rest
        guard byteCount <= bytesMax else {
            throw LayerError.exceeded(limit: "the size of a layer", allowed: bytesMax, entry: digest.description)
        }
        try begin(rest)
        if verifies { hasher.restart() }
        while rest > 0 {
            let room = unsafe UnsafeMutableRawBufferPointer(rebasing: buffer[..<Int(min(rest, Int64(buffer.count)))])
            let count = try unsafe file.read(into: room)
            guard count > 0 else { throw DamagedContent() }
            let bytes = unsafe UnsafeRawBufferPointer(rebasing: buffer[..<count])
            if verifies { unsafe hasher.update(bytes) }
            try unsafe take(bytes)
            rest -= Int64(count)
        }
        if verifies, BlobDigest(finishing: &hasher) != digest { throw DamagedContent() }
    }

    /// The target of the link at `path`.
    func target(_ digest: BlobDigest, of path: [UInt8]) throws -> [UInt8] {
        var target: [UInt8] = []
        let bytesMax = LayerLimits.standard.pathBytes
        try unsafe read(digest, begin: { _ in }, take: { if target.count <= bytesMax { unsafe target += $0 } })
        guard BlobDigest(of: target) == digest || target.count > bytesMax else { throw DamagedContent() }
        guard (1...bytesMax).contains(target.count), !target.contains(0) else {
            throw LayerError.unfit(path: PathText.printable(path), reason: "no link can have its target")
        }
        return target
    }
}
