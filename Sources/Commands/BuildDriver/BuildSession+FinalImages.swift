// A build and what follows it: final images are copied and tagged, and a command uses them.
import CommandSupport
package import Fetching
import Images
import Projects
import Publishing
import Registry
package import Reports
package import Solver
import Synchronization

package struct BuildResult<Value: Sendable>: Sendable {
    package let outcome: BuildOutcome
    /// Nil unless the images were built and used.
    private let delivered: (value: Value, records: [ImageRecord])?

    /// As reports have them: final images in the final repo.
    package var records: [ImageRecord] { delivered?.records ?? outcome.records }

    fileprivate init(_ outcome: BuildOutcome, _ delivered: (value: Value, records: [ImageRecord])?) {
        (self.outcome, self.delivered) = (outcome, delivered)
    }

    /// Throws where the build failed.
    package func value() throws -> Value {
        guard outcome.errorMessage == nil, let delivered else {
            throw UsageError(outcome.errorMessage ?? "the images were not built")
        }
        return delivered.value
    }
}

extension BuildSession {
    /// Builds the images that `patterns` select and everything that they need, copies final ones to `finalRepo`, gives them
    /// their further tags, and hands their records to `use`. A build reuses stages without a look at their layers: where a
    /// layer turns out to be lost here, the build starts over and `use` is called again.
    package func build<Value: Sendable>(
        _ patterns: [String], copyingTo finalRepo: String?, tagging customTags: [String] = [],
        then use: @escaping @Sendable ([ImageRecord], LayerFetcher) async throws -> Value
    ) async throws -> BuildResult<Value> {
        // Wrong flags are refused before anything is built.
        _ = try finalImages(patterns, finalRepo, customTags, environment.fetcher(opened.project))
        let delivered = Mutex<(value: Value, records: [ImageRecord])?>(nil)
        let delivery = BuildDelivery.stages { records, fetcher, repo in
            let copied = try await finalImages(patterns, finalRepo, customTags, fetcher)?
                .deliver(records, sourceTags: repo.otherTags())
            // Copying takes long enough for a cleanup to begin. A check protects its images only here, once it has passed.
            if finalRepo != nil || flags.checkBuiltImages {
                try await repo.keep(records.map { KeptImage($0, isNew: false) })
            }
            let value = try await use(records, fetcher)
            delivered.withLock { $0 = (value, copied ?? records) }
        }
        let outcome = try await build(patterns, delivering: delivery)
        return BuildResult(outcome, delivered.withLock { $0 })
    }

    /// Nil when nothing is wanted of them.
    private func finalImages(
        _ patterns: [String], _ finalRepo: String?, _ customTags: [String], _ fetcher: LayerFetcher
    ) throws -> FinalImages? {
        guard finalRepo != nil || !customTags.isEmpty else { return nil }
        let repo = try finalRepo.map { try self.finalRepo($0, fetcher) }
        let tagger = try customTags.isEmpty ? nil : customTagger(customTags, patterns, repo)
        return FinalImages(repo: repo, tagger: tagger, isCheck: flags.checkBuiltImages, report: environment.report)
    }

    private func finalRepo(_ written: String, _ fetcher: LayerFetcher) throws -> FinalRepo {
        let repository: RepositoryName
        do {
            repository = try RepositoryName(written)
        } catch { throw UsageError("--final-repo=\(written): \(error)") }
        try waitOutOutages(of: repository)
        environment.client.expectPush(to: repository)
        return FinalRepo(
            name: written, repository: repository, from: try environment.export(of: opened.project, from: fetcher))
    }

    private func customTagger(_ templates: [String], _ patterns: [String], _ repo: FinalRepo?) throws -> CustomTagger {
        guard !environment.repos.isLocal else {
            throw UsageError("--add-custom-tag requires a registry: specify one with --repo")
        }
        let names = try opened.project.select(patterns, finalOnly: true).chosen
        let tags: CustomTags
        do {
            tags = try CustomTags(templates, of: names)
        } catch { throw UsageError("--add-custom-tag: \(error)") }
        let repository = try environment.repos.repository()
        let meta = MetaRepo(environment.repos.others.meta, of: try environment.repos.markers(of: opened.project))
        let own = RegistryImages(client: environment.client, repository: repository, store: environment.store)
        return CustomTagger(tags, images: repo?.images ?? own, meta: meta)
    }
}

extension BuildOutcome {
    /// Why a build counts as failed; nil when all was done.
    package var errorMessage: String? {
        if let failure { return failure }
        guard !missing.isEmpty else { return nil }
        return "stages required: \(missing.count) are not in the repo; build them " + FinalImages.withoutCheck
    }
}
