// Gives a node the inputs of one build request.
package import BlobStore
import BuildInputs
import Digests
package import Fetching
import FileTrees
import GoCompat
package import MeshProtocol
package import NodeState
package import Stages
package import SystemPackage

/// `ShippedInputs` provides the request's files from the store, by their digests, and the secrets that came with the
/// request.
package struct ShippedInputs: StageInputs {
    private let store: Store
    private let contexts: [ShippedContext]
    private let secrets: [ShippedSecret]
    /// This reaches the client, which has the SSH agents.
    private let voice: StageLogBroadcaster?
    private let gitIDs: VerifiedGitIDs

    package init(_ order: ShippedRequest, store: Store, gitIDs: VerifiedGitIDs, voice: StageLogBroadcaster? = nil) {
        self.gitIDs = gitIDs
        self.voice = voice
        self.store = store
        contexts = order.contexts
        secrets = order.secrets
    }

    private func context(_ key: ContextKey) throws -> ShippedContext {
        guard let context = contexts.first(where: { $0.key == key }) else {
            throw BuildingError("the request lacks the build context for \(key)")
        }
        return context
    }

    package func contextName(of stage: StageIndex, _ key: ContextKey) throws -> String { try context(key).name }

    package func snapshot(of stage: StageIndex, _ key: ContextKey) throws -> ContextSnapshot {
        let context = try context(key)
        let names = Dictionary(context.entries.map { ($0.path, $0.objectID) }) { first, _ in first }
        let files = StoredFiles(blobs: store.blobs, names: names)
        var snapshot = ContextSnapshot(context, from: files)
        snapshot.verify = { try gitIDs.verify(context.entries, with: files.verifyGitIDs) }
        return snapshot
    }

    package func file(_ remote: RemoteFile, of stage: StageIndex, into directory: FilePath) throws -> FetchedFile {
        let key = ContextKey.download(url: remote.url)
        let entries = contexts.first { $0.key == key }?.entries ?? []
        // The file's mode is set through its path, so the context must have no link there or on the way.
        guard entries.count == 1, let entry = entries.first, entry.kind == .file else {
            throw BuildingError(
                "the request lacks the file that ADD downloads, and nodes do not download it themselves: install "
                    + "this node's version of weft on the host that started the build")
        }
        try snapshot(of: stage, key).tree.write(into: directory)
        let name = String(decoding: entry.path, as: UTF8.self)
        try HostDirectory.setMode(directory.appending(name), FetchedFile.mode)
        return FetchedFile(folder: directory, name: name, digest: entry.digest, modified: entry.modified ?? 0)
    }

    package func sshExchange(_ id: String) throws -> SSHExchange {
        guard let voice else { throw BuildingError("the request has no client to forward an SSH agent") }
        return { try await voice.askSSHAgent(SSHRequest(agent: id, messages: $0)) }
    }

    package func secret(_ id: String, of stage: StageIndex) throws -> [UInt8]? {
        secrets.first { $0.id == id }?.bytes
    }
}

// Safety: the buffer lives for one call.

/// `StoredFiles` reads the files of contexts from the store, and hashes each before its first byte is used. A file that
/// came with a git ID must match it, because that ID is part of the digest under which the result is cached.
private struct StoredFiles: FileContents {
    private static let chunkBytes = 256 << 10

    let blobs: BlobDirectory
    /// The expected git ID of each path, if it has one.
    let names: [PathBytes: [UInt8]?]

    /// Opens a verified blob. If it is damaged, the damaged blobs in `rest` are removed too, so that all are sent again
    /// at once: a host that lost power may have lost many files.
    private func opened(_ digest: BlobDigest, before rest: ArraySlice<TreeFile>) throws -> FileDescriptor {
        do {
            return try blobs.openVerified(digest)
        } catch let error as StoreError where error.isMissingBlob {
            for file in rest {
                try Task.checkCancellation()
                if let digest = BlobDigest(hex: file.id.hex) { try? blobs.verify(digest) }
            }
            throw error
        }
    }

    func verifyGitIDs(of entries: [ContextEntry]) throws {
        var sink = DiscardingSink()
        try read(entries.map { try $0.treeFile() }, into: &sink)
    }

    private struct DiscardingSink: FileSink {
        func begin(_ index: Int, byteCount: Int) {}
        func take(_ bytes: RawSpan) {}
        func end() {}
    }

    func read(_ files: [TreeFile], into sink: inout some FileSink) throws {
        let buffer = UnsafeMutableRawBufferPointer.allocate(byteCount: Self.chunkBytes, alignment: 16)
        defer { unsafe buffer.deallocate() }
        for (index, file) in files.enumerated() {
            try Task.checkCancellation()
            guard let digest = BlobDigest(hex: file.id.hex) else {
                throw BuildingError("a context file has no digest")
            }
            let open = try opened(digest, before: files[(index + 1)...])
            defer { try? open.close() }
            let size = blobs.size(digest) ?? 0
            let expected = names[file.path] ?? nil
            var hasher = Digests.Hasher(expected?.count == HashAlgorithm.sha256.byteCount ? .sha256 : .sha1)
            hasher.update("blob \(size)\0")
            try sink.begin(index, byteCount: Int(size))
            while case let count = try unsafe open.read(into: buffer), count > 0 {
                let bytes = unsafe UnsafeRawBufferPointer(rebasing: buffer[..<count])
                if expected != nil { unsafe hasher.update(bytes) }
                try unsafe sink.take(RawSpan(_unsafeBytes: bytes))
            }
            try sink.end()
            let actual = hasher.finish()
            guard expected == nil || actual == expected else {
                throw BuildingError(
                    "the context file \(GoPath.text(file.path)) does not match its digest in the request")
            }
        }
    }
}
