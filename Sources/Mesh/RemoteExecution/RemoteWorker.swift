// Runs steps on another node: uploads what the node lacks, sends the request, and receives its events.
package import BlobStore
package import BuildInputs
package import Digests
package import Fetching
import FileTrees
import HTTPMessages
import HTTPTypes
import Images
package import Linux
import MeshProtocol
package import NodeState
package import PeerConnections
package import Reports
import Scheduling
import Solver
package import Stages
import Transport

/// `NodeRefusal` says that the node did not accept the request.
package struct NodeRefusal: RefusedRequest, CustomStringConvertible {
    package let description: String
}

/// `StageFailure` says that the stage failed on its node through its own fault.
package struct StageFailure: Error, CustomStringConvertible {
    package let description: String
}

package struct RemoteWorker: WorkerLink {
    /// `Build` holds what all remote workers of one build share.
    package struct Build: Sendable {
        /// Nodes use the name for fairness between builds, and in logs.
        package let name: String
        package let links: PeerLinks
        package let fetcher: LayerFetcher
        /// Returns the files and secrets that a request takes from the project. It blocks its thread.
        package let shipment: @Sendable (ExecRequest) async throws -> RequestFiles
        package let store: Store
        package let threads: BlockingThreads
        /// The name of a node by its number.
        package let nodeName: @Sendable (UInt32) -> String?
        package let newName: @Sendable () -> String
        /// As in `ShippedRequest`.
        package let partition: String
        /// This checks the signatures of step results.
        package let verdicts: StepVerdicts
        /// Returns the SSH agent with an ID, or throws if this client has none.
        let sshExchange: @Sendable (String) throws -> SSHExchange
        let claims = SendClaims()
        let requests = SentRequests()
        /// This receives each result whose signature was checked. It is nil in a client that ends with its build.
        package var signedSteps: SignedSteps?
        package var remoteCache: MeshCacheReader?
        /// The caches of the build's `--cache-from`.
        package var imports: (any StepSource)?
        /// As `ShippedRequest.groups`.
        package var groups: [String] = []
        /// As `ShippedRequest.caller`.
        package var caller = ""

        package init(
            name: String, links: PeerLinks, fetcher: LayerFetcher,
            shipment: @escaping @Sendable (ExecRequest) async throws -> RequestFiles, store: Store,
            threads: BlockingThreads, nodeName: @escaping @Sendable (UInt32) -> String?,
            newName: @escaping @Sendable () -> String, partition: String,
            verdicts: StepVerdicts, sshExchange: @escaping @Sendable (String) throws -> SSHExchange
        ) {
            self.name = name
            self.links = links
            self.fetcher = fetcher
            self.shipment = shipment
            self.store = store
            self.threads = threads
            self.nodeName = nodeName
            self.newName = newName
            self.partition = partition
            self.verdicts = verdicts
            self.sshExchange = sshExchange
        }
    }

    /// The most digests in one query.
    static let queryMax = 10_000

    let build: Build
    let address: PeerAddress

    package init(_ build: Build, at address: PeerAddress) {
        self.build = build
        self.address = address
    }

    package func remembered(_ steps: [StageDigest]) async throws -> [StageDigest: StepRecord] {
        try await build.results(of: steps, at: address)
    }

    package func caches(_ query: CacheMountQuery) async throws -> CacheMountReport {
        let (_, desk) = try await build.links.node(at: address)
        return try await desk.remembered(StepQuery(steps: [], partition: build.partition, caches: query)).caches
    }

    /// Sends the layers of an image that the node lacks. Those of a registry's image are fetched if need be.
    @discardableResult
    package func provide(_ image: BaseImage, _ report: @escaping @Sendable (BuildEvent) -> Void) async throws
        -> BaseSource?
    {
        let desk = try await build.links.node(at: address).desk
        let isLocal = build.fetcher.isLocal(.base(image))
        let layers = Array(zip(image.manifest.layers, image.config.diffIDs))
        // The query names blobs, because a node that built the same layer itself does not know that the image's blob
        // holds it.
        let asked = layers.map {
            ShippedLayer(diffID: $1, blob: isLocal ? nil : $0.digest, byteCount: $0.size, holders: [])
        }
        let lacking = Set(try await desk.lacking(NeedsQuery(objects: [], layers: asked)).layers)
        let source = isLocal ? nil : try await build.fetcher.bring(lacking, of: image, report: report)
        var sent: Set<BlobDigest> = []
        for (blob, diffID) in layers where lacking.contains(diffID) && sent.insert(blob.digest).inserted {
            if isLocal {
                try await sender.send(layer: diffID, report)
            } else {
                try await sender.send(blob, holding: diffID, of: image, report)
            }
        }
        return source
    }
}

extension RemoteWorker.Build {
    /// Returns the records that the node has cached and whose signatures are valid.
    package func results(of steps: [StageDigest], at address: PeerAddress) async throws -> [StageDigest: StepRecord] {
        let (node, desk) = try await links.node(at: address)
        var found: [StageDigest: StepRecord] = [:]
        for part in steps.parts(of: RemoteWorker.queryMax) {
            let told = try await desk.remembered(StepQuery(steps: part, partition: partition)).steps
            for digest in part {
                // The partition is not checked here. The nodes' config says which classes a build may reuse, and the
                // answering node has applied it.
                guard let record = told[digest],
                    verdicts.refusal(of: record, as: digest, from: node) == nil
                else { continue }
                found[digest] = record
                signedSteps?.note(record, as: digest, for: partition)
            }
        }
        remoteCache?.noteHeld(found.values.compactMap(\.layer))
        return found
    }
}

extension Array {
    /// The elements in their order, in parts of at most `count`.
    func parts(of count: Int) -> [[Element]] {
        stride(from: 0, to: self.count, by: count).map { Array(self[$0..<Swift.min($0 + count, self.count)]) }
    }
}
