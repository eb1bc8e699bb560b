// Decides that the writers of a cache mount run again, and words the reason.
import Digests
import Reports
import Scheduling
import Stages

/// This is a decision to run writers again. Each initializer marks them in the carryover, and the build must then start
/// another round, unless `isHopeless`.
struct WriterRerun {
    let reason: String
    /// The effects that ask the builds of linked images to run their writers again.
    private(set) var effects: [BuildMachine.Effect] = []
    /// No writer was marked: the reason is the build's failure.
    private(set) var isHopeless = false

    /// Nil unless the job lacked what earlier steps wrote, for the first time.
    init?(
        after job: BuildMachine.Job, _ index: StageIndex, which outcome: String, _ carryover: inout Carryover,
        _ writers: CacheMountWriters
    ) {
        let lost = carryover.caches.lost(for: job, index, writers)
        guard carryover.request.retries > 0, !lost.isEmpty, carryover.caches.renewals.takeRetry(of: index, writers)
        else { return nil }
        reason =
            "\(writers[index].stage.title) \(outcome) without the lost files of its cache mount, so \(writers.names(of: lost)) "
            + "will run again before one retry"
        mark(lost, &carryover, writers)
    }

    /// Nil unless other builds have left no copy with all that the stage needs.
    init?(before index: StageIndex, _ carryover: inout Carryover, _ writers: CacheMountWriters) {
        guard let (conflict, lost) = carryover.caches.conflict(for: index, writers) else { return nil }
        let title = writers[index].stage.title
        let cause =
            switch conflict {
            case .overwritten: "another build overwrote files that it needs in a cache mount"
            case .split: "the files that it needs are in different copies of a cache mount"
            }
        guard carryover.request.retries > 0, carryover.caches.renewals.protect(lost.caches, for: index, writers) else {
            reason = carryover.request.failure(
                of: title, "\(cause), again and again: give the mount an `id` of its own")
            isHopeless = true
            return
        }
        reason = "\(title) cannot start: \(cause), so \(writers.names(of: lost)) will run again"
        mark(lost, &carryover, writers)
    }

    /// For the builds that link to this one's images.
    init(forLinksIn caches: Set<BlobDigest>, _ carryover: inout Carryover, _ writers: CacheMountWriters) {
        let lost = carryover.caches.lostForLinks(in: caches, writers)
        reason =
            "a linked target needs files in a cache mount that are lost, so \(writers.names(of: lost)) will run again"
        mark(lost, &carryover, writers)
    }

    private mutating func mark(
        _ lost: CacheMountWriters.Rerun, _ carryover: inout Carryover, _ writers: CacheMountWriters
    ) {
        carryover.caches.renewals.runAgain(lost, writers)
        // What an earlier round has published is no cache hit either.
        for image in Set(lost.stages.map(\.image)).union(lost.images) {
            for digest in writers.images[image].states.compactMap(\.digest) { carryover.superseded[digest] = nil }
        }
        effects = lost.stages.compactMap { writers[$0].stage.linkedImage }.map { .rerunWriters(of: $0, lost.caches) }
    }
}
