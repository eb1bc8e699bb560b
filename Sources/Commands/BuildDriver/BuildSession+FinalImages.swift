// A build and what follows it: final images are copied and tagged, and a command uses them.
import CommandSupport
package import Fetching
import ProjectLoading
import Projects
import Publishing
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
        self.outcome = outcome
        self.delivered = delivered
    }

    /// Throws where the build failed.
    package func value() throws -> Value {
        guard outcome.errorMessage == nil, let delivered else {
            throw UsageError(outcome.errorMessage ?? "the images were not built")
        }
        return delivered.value
    }
}

extension FinalImageOptions {
    /// Builds the images that `patterns` select and everything that they need, copies final ones to `finalRepos`, gives them
    /// their further tags, and hands their records to `use`. A build reuses stages without a look at their layers: where a
    /// layer turns out to be lost here, the build starts over and `use` is called again.
    package func build<Value: Sendable>(
        in session: BuildSession,
        then use: @escaping @Sendable ([ImageRecord], LayerFetcher) async throws -> Value
    ) async throws -> BuildResult<Value> {
        let flags = session.flags
        // Wrong flags are refused before anything is built.
        _ = try destinations(of: session, session.environment.fetcher(session.opened.project))
        let delivered = Mutex<(value: Value, records: [ImageRecord])?>(nil)
        let delivery = BuildDelivery.stages { records, fetcher, repo in
            let kept = records.map { KeptImage($0, isNew: false) }
            // Like a build, a promotion protects its images before it gives them further names.
            if flags.isPromotion { try await repo.keep(kept) }
            let destinations = try self.destinations(of: session, fetcher)
            let sourceTags = destinations.isEmpty ? [] : await repo.otherTags()
            let copied = try await FinalImages.deliver(records, to: destinations, sourceTags: sourceTags)
            // Copying takes long enough for a cleanup to begin. A check protects its images only here, once it has passed.
            if !finalRepos.isEmpty || flags.onlyChecks { try await repo.keep(kept) }
            let value = try await use(records, fetcher)
            delivered.withLock { $0 = (value, copied) }
        }
        let outcome = try await session.build(patterns, delivering: delivery)
        return BuildResult(outcome, delivered.withLock { $0 })
    }
}

extension BuildSession {
    /// As `FinalImageOptions.build`, for a command that takes one final repo at most.
    package func build<Value: Sendable>(
        _ patterns: [String], copyingTo finalRepo: String?, tagging customTags: [String] = [],
        then use: @escaping @Sendable ([ImageRecord], LayerFetcher) async throws -> Value
    ) async throws -> BuildResult<Value> {
        try await FinalImageOptions(patterns, copyingTo: finalRepo.map { [$0] } ?? [], tagging: customTags).build(
            in: self, then: use)
    }
}

extension BuildOutcome {
    /// Why a build counts as failed; nil when all was done.
    package var errorMessage: String? {
        if let failure { return failure }
        guard !missing.isEmpty else { return nil }
        // werf's GitLab templates set the variable for all jobs.
        return "stages required: \(missing.count) are not in the repo; build them without --check-built-images and "
            + "--require-built-images, and with WERF_REQUIRE_BUILT_IMAGES=false if the job inherits that variable"
    }
}
