// What a coordinator is given: a frontend, a destination, nodes and a clock.
package import Digests
package import Reports
package import Scheduling
package import Stages

extension Coordinator {
    /// Where the images of a build go.
    package enum Destination: Sendable {
        /// `deliver` uses the images once all are in the repo. It is called again if it fails on a broken stage and the
        /// build starts over.
        case repo(any StageRepo, deliver: @Sendable ([ImageRecord]) async throws -> Void = { _ in })
        /// For targets that are not published.
        case receiver(any ImageReceiver)
    }

    private struct WrongDestination: Error, CustomStringConvertible {
        let description = "internal error: the build's targets do not fit its destination"
    }

    /// What a coordinator needs of the world.
    package struct World: Sendable {
        package let frontend: any Frontend
        let ancestry: AncestryCache
        let destination: Destination
        package let nodes: Nodes
        package let report: @Sendable (BuildEvent) -> Void
        package let now: @Sendable () -> Scheduler.Moment
        /// Nil unless the user asked for a shell.
        package var terminal: (any SharedTerminal)?
        /// The places with cached steps, beside the stores of the nodes.
        package var stepSources: [any StepSource] = []
        /// Takes the place of the own node's worker in lookups. Unlike that, it also lists records whose layers it lacks.
        package var ownSteps: (any StepSource)?
        package var stepScope = StepScope.owner
        /// Asks the build of a linked image to run its writers of these cache mounts again.
        package var rerunWriters: @Sendable (FinishedImage, Set<BlobDigest>) -> Void = { _, _ in }
        /// Hears of each stage that goes to a worker or is published.
        package var willBuild: @Sendable (StageIndex) -> Void = { _ in }

        package init(
            frontend: any Frontend, destination: Destination, nodes: Nodes,
            report: @escaping @Sendable (BuildEvent) -> Void, now: @escaping @Sendable () -> Scheduler.Moment
        ) {
            self.frontend = frontend
            ancestry = AncestryCache(frontend)
            self.destination = destination
            self.nodes = nodes
            self.report = report
            self.now = now
        }

        var hasRepo: Bool { if case .repo = destination { true } else { false } }

        var repo: any StageRepo {
            get throws {
                guard case .repo(let repo, _) = destination else { throw WrongDestination() }
                return repo
            }
        }

        var receiver: any ImageReceiver {
            get throws {
                guard case .receiver(let receiver) = destination else { throw WrongDestination() }
                return receiver
            }
        }

        func deliver(_ records: [ImageRecord]) async throws {
            guard case .repo(_, let deliver) = destination else { throw WrongDestination() }
            try await deliver(records)
        }
    }

    /// The nodes that work for the build.
    package struct Nodes: Sendable {
        /// Those that are there when it begins; the coordinator's own process is one of them, if only to publish.
        package let first: [NodeArrival]
        package let changes: AsyncStream<NodeChange>?
        package let sleep: @Sendable (Duration) async throws -> Void
        /// Told several times a second what the build wants, and an empty demand at the end.
        package var noteDemand: (@Sendable (Scheduler.Demand) -> Void)?
        /// How long stages wait for a node that an autoscaler has yet to start; nil where none is expected.
        package var workerWait: WorkerWait?

        /// - Parameter changes: nil where no other node can come or go.
        package init(
            _ first: [NodeArrival], changes: AsyncStream<NodeChange>? = nil,
            sleep: @escaping @Sendable (Duration) async throws -> Void = { _ in }
        ) {
            self.first = first
            self.changes = changes
            self.sleep = sleep
        }

        /// Somebody else builds, too.
        package var hasOthers: Bool { first.contains { $0.id != BuildMachine.ownNode && $0.capacity.run > 0 } }

        /// The same, or the build waits for a worker.
        package var expectsOthers: Bool {
            hasOthers || workerWait != nil && !first.contains(where: \.capacity.sharesWork)
        }
    }
}
