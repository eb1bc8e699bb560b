// Pulls a request's base image without a login, which proves that the client could have had its layers.
import BlobExchange
import Digests
import Fetching
import Images
import MeshProtocol
import Reports
import Stages
import Tasks

struct BasePuller: Sendable {
    private let access: ScopeAccess
    private let pulls = SingleFlight<BlobDigest>()

    init(_ access: ScopeAccess) { self.access = access }

    /// Pulls the base's layers in `wanted`, and lets `reader` read them. Returns false if other requests have pulled them
    /// all meanwhile.
    ///
    /// - Parameter fetcher: has no credentials, and keeps to the reach of the request's class.
    func pull(
        _ wanted: Set<BlobDigest>, of base: BaseImage, for reader: ScopeAccess.Reader, in request: ShippedRequest,
        with fetcher: LayerFetcher, report: @escaping @Sendable (BuildEvent) -> Void
    ) async throws -> Bool {
        // Others may not reach the client's mirror.
        let isPublic = request.mirrors[base.reference.repository] == nil
        return try await fetcher.pull(wanted, of: base, report: report) { blob, diffID, pull in
            try await pulls.run(diffID) {
                guard await !reader.unreadable([diffID]).isEmpty else { return false }
                try await pull()
                if isPublic {
                    access.notePublic([diffID, blob], for: request.buildClass)
                } else {
                    reader.grant([diffID, blob])
                }
                return true
            }
        }
    }
}
