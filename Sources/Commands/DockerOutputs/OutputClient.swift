// A remote client's outputs: what it asks for, and how files reach it.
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
}
