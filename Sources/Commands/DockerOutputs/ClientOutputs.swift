// The outputs of a remote buildx client: checked before the build, written and sent after it.
package import BlobStore
import CommandSupport
import GoCompat
package import Images
package import Linux
package import Publishing
package import Stages

package struct ClientOutputs: Sendable {
    /// In the order of the request.
    private let outputs: [ClientOutput]
    private let build: ClientOutput.Build
    private let client: any OutputClient
    package let warnings: [String]

    static let exportersMax = 100

    /// Throws `UsageError` for all that can be refused before the build.
    ///
    /// - Parameters:
    ///   - options: those of `dockerfile.v0`.
    ///   - platforms: empty for the host's own.
    package init(
        _ exporters: [ClientExporter], options: [String: String], platforms: [Platform], client: any OutputClient
    ) throws {
        guard exporters.count <= Self.exportersMax else {
            throw UsageError("the build has \(exporters.count) outputs: give at most \(Self.exportersMax)")
        }
        let text = options["multi-platform"] ?? ""
        guard let isForced = text.isEmpty ? false : goBool(text) else {
            throw UsageError("multi-platform=\(text) is not a boolean: write true or false")
        }
        let build = ClientOutput.Build(
            platforms: platforms, isMultiPlatform: isForced || platforms.count > 1,
            provenance: try ProvenanceRequest(options: options))
        var warnings: [String] = []
        outputs = try exporters.map { try ClientOutput($0, of: build, warnings: &warnings) }
        if outputs.contains(where: \.hasProvenance) { warnings += build.provenance?.warnings ?? [] }
        (self.build, self.client, self.warnings) = (build, client, warnings)
    }

    package var isEmpty: Bool { outputs.isEmpty }

    /// Each once.
    package var pushRepositories: [RepositoryName] {
        var seen: Set<RepositoryName> = []
        return outputs.filter(\.pushes).flatMap(\.image.names).map(\.repository).filter { seen.insert($0).inserted }
    }

    /// The last path element of the first name, for logs.
    package var displayName: String? {
        outputs.flatMap(\.image.names).first?.repository.path.split(separator: "/").last.map(String.init)
    }

    /// For the progress vertex.
    package var title: String {
        var seen: Set<ClientOutput.Kind> = []
        let titles = outputs.map(\.kind).filter { seen.insert($0).inserted }.map(\.title)
        return "exporting to " + (isEmpty ? "build cache" : titles.joined(separator: ", "))
    }

    /// Gives BuildKit's `ExporterResponse`, and a line for each output.
    package func write(
        _ images: [FinishedImage], sourceDate: Int64?, facts: BuildFacts, export: ImageExport, store: Store,
        threads: BlockingThreads
    ) async throws -> (response: [String: String], summary: [String]) {
        let writer = ClientOutputWriter(
            images: images, sourceDate: sourceDate, isMultiPlatform: build.isMultiPlatform,
            provenance: build.provenance.map { Provenance($0, facts: facts) },
            export: export, store: store, client: client)
        return try await withTaskExecutorPreference(threads) { try await write(with: writer) }
    }

    /// Pushes come first: what a client has got can't be taken back if the build starts over. For each key of the
    /// response the first output counts, so the digest is one that a registry has.
    @concurrent private func write(
        with writer: ClientOutputWriter
    ) async throws -> (response: [String: String], summary: [String]) {
        var (response, summary) = ([String: String](), [String]())
        let places = outputs.indices.filter { outputs[$0].pushes } + outputs.indices.filter { !outputs[$0].pushes }
        for place in places {
            let written = try await writer.write(outputs[place], at: place)
            response.merge(written.response) { first, _ in first }
            summary.append(written.summary)
        }
        return (response, summary)
    }
}
