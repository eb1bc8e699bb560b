// The uploads that were begun and not ended: how many there may be, and for how long.
import Synchronization

final class UploadTable: Sendable {
    private let limits: RegistryLimits
    private let uploads = Mutex<[UploadID: Upload]>([:])

    init(_ limits: RegistryLimits) { self.limits = limits }

    /// Gives up idle uploads; where there still are too many, the one that was quiet for longest makes room, and when all
    /// are busy the new one is refused.
    func checkRoom(for host: String, now: ContinuousClock.Instant) throws(RegistryRefusal) {
        dropIdle(now: now)
        try makeRoom(below: limits.uploadsPerAddressMax, now: now) { $0.host == host }
        try makeRoom(below: limits.uploadsMax, now: now) { _ in true }
    }

    private func makeRoom(
        below countMax: Int, now: ContinuousClock.Instant, _ isCounted: (Upload) -> Bool
    ) throws(RegistryRefusal) {
        let counted = uploads.withLock { $0.values.filter(isCounted) }
        guard counted.count >= countMax else { return }
        guard let quiet = counted.min(by: { $0.lastUsed < $1.lastUsed }),
            quiet.lastUsed.duration(to: now) > limits.uploadQuietMax
        else { throw RegistryRefusal(.tooManyRequests, "too many open uploads; finish some, or retry later") }
        remove(quiet)
    }

    func add(_ upload: Upload) { uploads.withLock { $0[upload.id] = upload } }

    /// An upload belongs to one repo: by another's path it is not found.
    func find(_ id: UploadID, of repo: RepoName) throws(RegistryRefusal) -> Upload {
        guard let upload = uploads.withLock({ $0[id] }), upload.repo == repo else { throw Upload.gone }
        return upload
    }

    func remove(_ upload: Upload) {
        uploads.withLock { _ = $0.removeValue(forKey: upload.id) }
        upload.drop()
    }

    func dropIdle(now: ContinuousClock.Instant) {
        let idle = uploads.withLock { uploads in
            uploads.values.filter { $0.lastUsed.duration(to: now) > limits.uploadIdleMax }
        }
        for upload in idle { remove(upload) }
    }
}
