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

extension BuildSession {
    /// Builds the images that `patterns` select and everything that they need, copies final ones to `finalRepo`, gives them
    /// their further tags, and hands their records to `use`. A build reuses stages without a look at their layers: where a
    /// layer turns out to be lost here, the build starts over and `use` is called again.
    package func build<Value: Sendable>(
        _ patterns: [String], copyingTo finalRepo: String?, tagging customTags: [String] = [],
        then use: @escaping @Sendable ([ImageRecord], LayerFetcher) async throws -> Value
    ) async throws -> BuildResult<Value> {
        let options = FinalImageOptions(patterns: patterns, finalRepo: finalRepo, customTags: customTags)
        // Wrong flags are refused before anything is built.
        _ = try options.finalImages(of: self, environment.fetcher(opened.project))
        let delivered = Mutex<(value: Value, records: [ImageRecord])?>(nil)
        let delivery = BuildDelivery.stages { records, fetcher, repo in
            let copied = try await options.finalImages(of: self, fetcher)?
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
}

extension BuildOutcome {
    /// Why a build counts as failed; nil when all was done.
    package var errorMessage: String? {
        if let failure { return failure }
        guard !missing.isEmpty else { return nil }
        return "stages required: \(missing.count) are not in the repo; build them " + FinalImages.withoutCheck
    }
}
