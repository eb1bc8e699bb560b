// One `weft stages copy`: its two ends, and the copy between them (StagesCopy.md).
package import BuildDriver
package import CommandOptions
import CommandSupport
import Images
package import ProjectLoading
package import Publishing
package import Reports
import SystemPackage

package struct StageCopyJob: Sendable {
    private enum Place: Equatable, Sendable {
        /// The text is the user's spelling, which digests of a build depend on.
        case registry(RepositoryName, text: String)
        case archive(FilePath)

        init(_ flag: String, _ text: String) throws {
            if text.hasPrefix("archive:") {
                let path = String(text.dropFirst("archive:".count))
                guard !path.isEmpty else { throw UsageError("\(flag)=\(text): write the file's path after the colon") }
                self = .archive(FilePath(path))
                return
            }
            let name = String(text.dropFirst(text.hasPrefix("docker://") ? "docker://".count : 0))
            do { self = .registry(try RepositoryName(name), text: name) } catch {
                throw UsageError("\(flag)=\(text): \(error); write [docker://]REPO or archive:PATH")
            }
        }
    }

    private let source: Place
    private let target: Place

    package init(from: String, to: String) throws {
        source = try Place("--from", from)
        target = try Place("--to", to)
        switch (source, target) {
        case (.archive, .archive): throw UsageError("--from and --to are both archives: one must be a registry's repo")
        case (.registry(let one, _), .registry(let other, _)) where one == other:
            throw UsageError("--from and --to are the same repo: name two different ones")
        default: break
        }
    }

    /// The file that the job writes.
    package var output: String? { if case .archive(let path) = target { path.string } else { nil } }

    /// Returns the flags of a build in the source; nil where that is an archive.
    package func sourceFlags(_ flags: RepoOptions) -> RepoOptions? {
        guard case .registry(_, let text) = source else { return nil }
        var flags = flags
        flags.repo = text
        return flags
    }

    /// - Parameters:
    ///   - choice: nil for all stages.
    ///   - onDone: is called concurrently, with each stage's tag.
    package func run(
        _ opened: OpenedProject, _ flags: RepoOptions, _ options: BuildOptions, only choice: StageCopier.Choice?,
        report: @escaping @Sendable (BuildEvent) -> Void,
        onDone: @escaping @Sendable (String, StageCopier.Outcome) -> Void
    ) async throws -> [StageCopier.Outcome] {
        // The other repos belong to a build in the source.
        var flags = sourceFlags(flags) ?? flags
        if case .registry(_, let text) = target { flags.repo = text }
        (flags.metaRepo, flags.secondaryRepo, flags.cacheRepo) = (nil, [], [])
        let environment = try BuildEnvironment(flags, isReadOnly: output != nil, report: report)
        do {
            let copier = try environment.stageCopier(opened, options)
            let outcomes = try await environment.signals.cancelling { () -> [StageCopier.Outcome] in
                let set = try await read(with: copier, only: choice)
                guard case .archive(let path) = target else {
                    return try await environment.withRegistryRepo(opened, options) {
                        try await copier.publish(set, in: $0, onDone: onDone)
                    }
                }
                try await copier.write(set, to: path, onDone: onDone)
                return Array(repeating: .copied, count: set.count)
            }
            await environment.close()
            return outcomes
        } catch {
            await environment.close()
            throw error
        }
    }

    private func read(with copier: StageCopier, only choice: StageCopier.Choice?) async throws -> StageSet {
        switch source {
        case .registry(let repository, _): try await copier.read(repository, only: choice)
        case .archive(let path): try copier.read(archive: path)
        }
    }
}

extension StageCopier.Choice {
    package init(built records: [ImageRecord]) {
        self.init()
        let all = records + records.flatMap(\.platforms)
        images = Set(all.map(\.facts.tag))
        stages = Set(all.flatMap(\.stages).map(\.facts.tag))
    }

    package init(reported entries: [BuildReportEntry]) {
        self.init()
        images = Set(entries.map(\.tag))
        stages = Set(entries.flatMap(\.stages).compactMap { try? ImageReference($0.reference).tag })
    }
}
