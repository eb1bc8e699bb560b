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

    /// Nil unless no node has the snapshot that the stage's writers left.
    init?(before index: StageIndex, _ carryover: inout Carryover, _ writers: CacheMountWriters) {
        let lost = carryover.caches.missing(for: index, writers)
        guard !lost.isEmpty else { return nil }
        let title = writers[index].stage.title
        let cause = "no host has the files that earlier steps left in its cache mount"
        guard carryover.request.retries > 0, carryover.caches.renewals.takeRerun(for: index, writers) else {
            reason = carryover.request.failure(
                of: title, "\(cause), and running them again has not helped: pass those files in a layer")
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
