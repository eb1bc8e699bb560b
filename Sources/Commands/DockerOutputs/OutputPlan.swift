// The outputs of one `weft docker build`: checked before the build, written after it.
package import BlobStore
import CommandSupport
import Glibc
package import Images
package import Linux
package import Publishing
package import Stages
import Synchronization
import SystemPackage

package struct OutputPlan: Sendable {
    private let request: OutputRequest
    private let loader: DockerLoader?
    private let standardOutput = StandardOutputUse()

    /// Throws `UsageError` for all that can be refused before the build. Removes the image ID of an earlier build.
    package init(_ flags: OutputFlags, platforms: [Platform]) throws {
        request = try OutputRequest(flags, platforms: platforms)
        try DestinationChecks.run(request, isTerminal: isatty(STDOUT_FILENO) == 1)
        loader = request.outputs.contains { $0.image?.target == .daemon } ? try DockerLoader() : nil
        guard case .file(let path)? = request.imageIDFile else { return }
        do {
            guard try path.resolvedKind() == .regular else { return }
            try Kernel.remove(FileName(Kernel.realPath(path).string), at: Kernel.workingDirectory)
        } catch { throw UsageError("--iidfile: \(error): choose another file") }
    }

    package var warnings: [String] { request.warnings }

    package var usesStandardOutput: Bool { request.streams.contains(.standardOutput) }

    /// Each once.
    package var pushRepositories: [RepositoryName] {
        var seen: Set<RepositoryName> = []
        return request.outputs.compactMap(\.image).filter { $0.target == .registry }
            .flatMap(\.options.names).map(\.repository).filter { seen.insert($0).inserted }
    }

    /// The last path element of the first name, for logs.
    package var displayName: String? {
        let names = request.tags + request.outputs.compactMap(\.image).flatMap(\.options.names)
        return names.first?.repository.path.split(separator: "/").last.map(String.init)
    }

    /// May be called again if the build starts over.
    package func write(
        _ images: [FinishedImage], sourceDate: Int64?, export: ImageExport, store: Store,
        threads: BlockingThreads
    ) async throws -> WrittenOutputs {
        let writer = OutputWriter(
            images: images, labels: request.labels, sourceDate: sourceDate, export: export, store: store,
            loader: loader
        ) { if $0 == .standardOutput { try standardOutput.begin() } }
        return try await withTaskExecutorPreference(threads) { try await write(with: writer) }
    }

    @concurrent private func write(with writer: OutputWriter) async throws -> WrittenOutputs {
        var (metadata, summary) = (BuildMetadata(), [String]())
        // Standard output comes last: it can't be taken back if another output makes the build start over.
        let outputs = request.outputs
        for output in outputs.filter({ $0.stream != .standardOutput })
            + outputs.filter({ $0.stream == .standardOutput })
        {
            switch output {
            case .image(let target, let options):
                let (identity, line) = try await writer.write(target, options)
                metadata.note(identity, names: options.names, isPushed: target == .registry)
                summary.append(line)
            case .files(let target, let splits): summary.append(try await writer.write(target, splitsPlatforms: splits))
            case .cacheOnly: summary.append("kept the result in the build cache")
            }
        }
        try await request.imageIDFile?.write(Array((metadata.imageID ?? "").utf8))
        try await request.metadataFile?.write(metadata.json)
        return WrittenOutputs(imageID: metadata.imageID, summary: summary)
    }
}

/// Keeps a second archive from following the first, or a part of it.
private final class StandardOutputUse: Sendable {
    private let isBegun = Atomic(false)

    func begin() throws {
        guard isBegun.exchange(true, ordering: .relaxed) else { return }
        throw PublishingError("the build started over after it had written to standard output: run it again")
    }
}
