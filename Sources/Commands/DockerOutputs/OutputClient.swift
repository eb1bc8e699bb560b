// A remote client's outputs: what it asks for, and how files reach it.
package import Images
package import SystemPackage

/// An exporter of BuildKit's `SolveRequest`.
package struct ClientExporter: Sendable, Equatable {
    package var type = ""
    package var attributes: [String: String] = [:]

    package init() {}
}

/// Exporters go by their place in the request. The paths are the server's own temporary ones, which the caller removes.
package protocol OutputClient: Sendable {
    /// - Parameter metadata: the exporter's response, which BuildKit's client gets before an archive.
    func send(file: FilePath, to exporter: Int, metadata: [String: String]) async throws
    func send(directory: FilePath, to exporter: Int) async throws
    /// Adds a blob to the client's OCI layout, of which a build has at most one.
    func send(blob: Descriptor, read: @escaping @Sendable (_ offset: Int64, _ count: Int) throws -> [UInt8])
        async throws
}
