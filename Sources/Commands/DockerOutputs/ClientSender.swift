// Writes a remote client's output into the store's work area, sends it, and removes it.
import BlobStore
import Glibc
import Layers
import Linux
import SystemPackage

// Safety: sinks get bytes for the length of a call only.

struct ClientSender: Sendable {
    let client: any OutputClient
    let store: Store

    func sendArchive(to exporter: Int, metadata: [String: String], _ write: (@escaping ByteSink) async throws -> Void)
        async throws
    {
        try await store.withPrivateDirectory { directory in
            let path = directory.appending("archive.tar")
            // `StreamDestination.file` would wait until the bytes are on the disk.
            let file = try FileDescriptor.open(
                path, .writeOnly, options: [.create, .exclusiveCreate, .closeOnExec], permissions: .ownerReadWrite)
            defer { try? file.close() }
            try await unsafe write(StreamDestination.sink(file, path.string))
            try await client.send(file: path, to: exporter, metadata: metadata)
        }
    }

    /// Gives the remarks of `write`, and its own.
    func sendDirectory(to exporter: Int, _ write: (FilePath) throws -> String) async throws -> String {
        try await store.withPrivateDirectory { directory in
            let remarks = try write(directory)
            let openedCount = geteuid() == 0 ? 0 : try WrittenTree(directory).makeReadable()
            try await client.send(directory: directory, to: exporter)
            guard openedCount > 0 else { return remarks }
            return remarks + " (made readable for their owner, as the server is not root: \(openedCount))"
        }
    }
}

extension Store {
    /// Closed to other users of the host: an image's files keep their setuid bits.
    func withPrivateDirectory<Value>(_ body: (FilePath) async throws -> Value) async throws -> Value {
        let path = work.temporaryPath("output")
        try Kernel.makeDirectory(FileName(path.string), at: Kernel.workingDirectory, mode: 0o700)
        // What can't be removed now goes with the work area.
        defer { try? TreeRemoval.remove(path) }
        return try await body(path)
    }
}
