// A build and what follows it: final images are copied and tagged, a command uses them, what is lost by then is built again.
import CommandSupport
package import Fetching
import Images
import Projects
import Publishing
package import Reports
package import Solver

extension BuildSession {
    /// Builds the images that `patterns` select and everything that they need, copies final ones to `finalRepo`, gives them
    /// their further tags, and hands the outcome to `use`, a failed build's, too. A build reuses stages without a look at
    /// their layers: where a layer turns out to be lost afterwards, the stage is rejected, and all of this done again.
    /// Beside the result of `use`: the images' records as reports have them.
    package func build<Value: Sendable>(
        _ patterns: [String], copyingTo finalRepo: String?, tagging customTags: [String] = [],
        then use: @escaping @Sendable (BuildOutcome, LayerSupply) async throws -> Value
    ) async throws -> (Value, [ImageRecord]) {
        let supply = try parts.supply(opened.project)
        let images = try finalImages(patterns, finalRepo, customTags, supply)
        var session = self
        session.broken = supply.broken
        let reading = try plan(patterns)
        var retries = 0
        while true {
            let outcome = try await session.build(reading)
            do {
                return try await stoppable {
                    let isDone = outcome.errorMessage == nil
                    let delivered = try await isDone ? images?.deliver(outcome.records) : nil
                    return (try await use(outcome, supply), delivered ?? outcome.records)
                }
            } catch {
                guard !supply.broken.isEmpty, !parts.signals.isStopped else { throw error }
                guard retries < Self.retriesMax else {
                    throw UsageError(
                        "image blobs went missing after each of \(retries + 1) build attempts: find out what deletes "
                            + "blobs from \(parts.repoName(opened.project)), and build again. Last error: \(error)")
                }
                retries += 1
                parts.report(Self.again)
            }
        }
    }

    /// Ctrl-C cancels it.
    private func stoppable<Value: Sendable>(
        _ work: @escaping @Sendable () async throws -> Value
    ) async throws -> Value {
        let working = Task { try await work() }
        parts.signals.call { working.cancel() }
        do {
            return try await working.value
        } catch is CancellationError { throw UsageError("stopped by the user") }
    }

    /// Nil when nothing is wanted of them.
    private func finalImages(
        _ patterns: [String], _ finalRepo: String?, _ customTags: [String], _ supply: LayerSupply
    ) throws -> FinalImages? {
        guard finalRepo != nil || !customTags.isEmpty else { return nil }
        let repo = try finalRepo.map { try self.finalRepo($0, supply) }
        let tagger = try customTags.isEmpty ? nil : customTagger(customTags, patterns, repo)
        return FinalImages(repo: repo, tagger: tagger, isCheck: flags.checkBuiltImages, report: parts.report)
    }

    private func finalRepo(_ written: String, _ supply: LayerSupply) throws -> FinalRepo {
        let repository: RepositoryName
        do {
            repository = try RepositoryName(written)
        } catch { throw UsageError("--final-repo=\(written): \(error)") }
        return FinalRepo(
            name: written, repository: repository, export: try parts.export(of: opened.project, from: supply))
    }

    private func customTagger(_ templates: [String], _ patterns: [String], _ repo: FinalRepo?) throws -> CustomTagger {
        guard !parts.isLocal else {
            throw UsageError("--add-custom-tag requires a registry: specify one with --repo")
        }
        let names = try opened.project.select(patterns, finalOnly: true).chosen
        let tags: CustomTags
        do {
            tags = try CustomTags(templates, of: names)
        } catch { throw UsageError("--add-custom-tag: \(error)") }
        let repository = try parts.repository()
        let markers = MarkerImages(
            client: parts.client, repository: repository, project: opened.project.name, platform: NodeParts.platform,
            now: NodeParts.now)
        let own = RegistryImages(client: parts.client, repository: repository, store: parts.store)
        return CustomTagger(tags, images: repo?.images ?? own, markers: markers)
    }
}

extension BuildOutcome {
    /// Why a build counts as failed; nil when all was done.
    package var errorMessage: String? {
        if let failure { return failure }
        guard !missing.isEmpty else { return nil }
        return "stages required: \(missing.count) are not in the repo; build them without --check-built-images"
    }
}
