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
    private let fetcher: @Sendable (ShippedRequest) -> LayerFetcher?
    private let pulls = SingleFlight<BlobDigest>()

    /// - Parameter fetcher: gives the one for a request's bases, which has no credentials.
    init(_ access: ScopeAccess, fetcher: @escaping @Sendable (ShippedRequest) -> LayerFetcher?) {
        self.access = access
        self.fetcher = fetcher
    }

    enum Outcome {
        case pulled
        /// Other requests have pulled all the layers meanwhile.
        case pulledByOthers
        /// The node has no policy for the request's class.
        case notTried
    }

    /// Pulls the base's layers in `wanted`, and lets `reader` read them.
    func pull(
        _ wanted: Set<BlobDigest>, of base: BaseImage, for reader: ScopeAccess.Reader, in request: ShippedRequest,
        report: @escaping @Sendable (BuildEvent) -> Void
    ) async throws -> Outcome {
        guard let fetcher = fetcher(request) else { return .notTried }
        // Others may not reach the client's mirror.
        let isPublic = request.mirrors[base.reference.repository] == nil
        let hasPulled = try await fetcher.pull(wanted, of: base, report: report) { blob, diffID, pull in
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
        return hasPulled ? .pulled : .pulledByOthers
    }
}
