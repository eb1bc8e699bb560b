// One `weft stages copy`: its two ends, and the copy between them (StagesCopy.md).
package import BuildDriver
package import CommandOptions
import CommandSupport
import Images
package import ProjectLoading
import Publishing
package import Reports
import SystemPackage

package struct StageCopyJob: Sendable {
    package enum Scope: Sendable {
        case all
        case built([ImageRecord])
        case reported([BuildReportEntry])
    }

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

    /// Returns the numbers of stages. Throws if one could not be copied, after all others were.
    ///
    /// - Parameter onCopied: is called concurrently, with each stage's tag.
    package func run(
        _ opened: OpenedProject, _ flags: RepoOptions, _ options: BuildOptions, scope: Scope,
        report: @escaping @Sendable (BuildEvent) -> Void, onCopied: @escaping @Sendable (String) -> Void
    ) async throws -> (copied: Int, present: Int) {
        let outcomes = try await copy(opened, flags, options, only: StageCopier.Choice(scope), report: report) {
            tag, outcome in
            switch outcome {
            case .copied: onCopied(tag)
            case .present: break
            case .rejected: report(.warning("\(tag) is not copied: the destination has rejected it, or is deleting it"))
            case .failed(let reason): Failure.note("Can't copy \(tag): \(reason)")
            }
        }
        let failed = outcomes.count { if case .failed = $0 { true } else { false } }
        guard failed == 0 else { throw UsageError("\(failed) of \(outcomes.count) stages were not copied") }
        return (outcomes.count { $0 == .copied }, outcomes.count { $0 == .present })
    }

    private func copy(
        _ opened: OpenedProject, _ flags: RepoOptions, _ options: BuildOptions, only choice: StageCopier.Choice?,
        report: @escaping @Sendable (BuildEvent) -> Void,
        onDone: @escaping @Sendable (String, StageCopier.Outcome) -> Void
    ) async throws -> [StageCopier.Outcome] {
        // The other repos belong to a build in the source.
        var flags = sourceFlags(flags) ?? flags
        if case .registry(_, let text) = target { flags.repo = text }
        flags.metaRepo = nil
        flags.secondaryRepo = []
        flags.cacheRepo = []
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
    fileprivate init?(_ scope: StageCopyJob.Scope) {
        self.init()
        switch scope {
        case .all: return nil
        case .built(let records):
            let all = records + records.flatMap(\.platforms)
            images = Set(all.map(\.facts.tag))
            stages = Set(all.flatMap(\.stages).map(\.facts.tag))
        case .reported(let entries):
            images = Set(entries.map(\.tag))
            stages = Set(entries.flatMap(\.stages).compactMap { try? ImageReference($0.reference).tag })
        }
    }
}
