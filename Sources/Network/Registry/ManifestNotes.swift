// What a client has learned from its manifest requests: which repositories take Docker's form, and who scans.
import Images
import Synchronization
import Tasks

final class ManifestNotes: Sendable {
    private let dockerForm = Mutex<[RepositoryName: Bool]>([:])
    private let scanningHosts = Mutex<Set<String>>([])
    /// One caller at a time finds out which form a repository takes.
    let probes = SingleFlight<RepositoryName>()

    /// Nil until such a manifest was put there.
    func acceptsDockerForm(_ repository: RepositoryName) -> Bool? { dockerForm.withLock { $0[repository] } }

    func note(_ repository: RepositoryName, acceptsDockerForm: Bool) {
        dockerForm.withLock { $0[repository] = acceptsDockerForm }
    }

    /// True the first time.
    func noteScan(at host: String) -> Bool { scanningHosts.withLock { $0.insert(host).inserted } }
}
