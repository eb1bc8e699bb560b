// Defers fetching a blob until its bytes are read.
package import BlobStore

/// The blob is opened on the first read, so an upload that the registry does not need fetches nothing.
package actor LazyBlob {
    private let open: @Sendable () async throws -> (file: OwnedBlob, isFetched: Bool)
    private var opened: OwnedBlob?
    /// True once it had to be fetched from a registry.
    private(set) var isFetched = false

    package init(_ open: @escaping @Sendable () async throws -> (file: OwnedBlob, isFetched: Bool)) { self.open = open }

    /// Uploads ask for one part after the other.
    package func file() async throws -> OwnedBlob {
        if let opened { return opened }
        let made = try await open()
        opened = made.file
        isFetched = made.isFetched
        return made.file
    }
}
