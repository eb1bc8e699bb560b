// Finds an image that must be built already.
import ArgumentParser
import BuildDriver
import CommandSupport
import ProjectLoading
import Reports
import Solver

enum BuiltImage {
    /// The record of the image `name`; an error when something of it is missing.
    static func find(_ name: String, _ opened: OpenedProject, _ repo: RepoFlags) async throws -> ImageRecord {
        var flags = try BuildFlags.parse([])
        flags.isCheck = true
        let outcome = try await withEnvironment(repo, isReadOnly: false) { environment in
            try await BuildSession(opened: opened, environment: environment, flags: flags.options())
                .build([name], copyingTo: nil) { _, _ in }.outcome
        }
        if let failure = outcome.failure { throw UsageError(failure) }
        guard let record = outcome.records.first(where: { $0.name == name }) else {
            throw UsageError("image \(name) is not built for this commit: run weft build \(name)")
        }
        return record
    }
}
