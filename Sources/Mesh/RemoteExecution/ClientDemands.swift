// Keeps the latest report of each running build, for fair admission and for the backlog metric.
import MeshProtocol
import NodeState
import RPC
import Synchronization
import Tasks

package final class ClientDemands: Sendable {
    /// Reports of further builds are ignored.
    private static let buildsMax = 10_000
    /// A report expires after this time even if its client stays connected. A client reports to 32 nodes a second.
    private static let lifetime = Duration.seconds(60)

    private struct Report {
        let demand: BuildDemand
        let call: IncomingCall
        let time = ContinuousClock.now

        var isCurrent: Bool { call.disconnectedFor == nil && time.duration(to: .now) < ClientDemands.lifetime }
    }

    private let admission: Admission
    private let reports = Mutex<[String: Report]>([:])

    init(_ admission: Admission) { self.admission = admission }

    /// This node's share of the stages that wait in clients.
    package var backlog: Int { reports.withLock { $0.values.reduce(0) { $0 + $1.demand.backlog } } }

    /// A report names a build, or a group of its client.
    func note(_ demand: BuildDemand) -> BuildSlots {
        let group = ShippedRequest.group(demand.build, of: IncomingCall.current?.peer.name ?? "")
        reports.withLock { reports in
            guard let call = IncomingCall.current, reports[group] != nil || reports.count < Self.buildsMax else {
                return
            }
            reports[group] = Report(demand: demand, call: call)
        }
        return BuildSlots(running: admission.running(of: demand.build) + admission.running(of: group))
    }

    /// Expires reports and held slots until the task is cancelled.
    package func run() async {
        repeat {
            let elsewhere = reports.withLock { reports in
                reports = reports.filter(\.value.isCurrent)
                return reports.mapValues(\.demand.runningElsewhere)
                    .merging(
                        reports.values.map { ($0.demand.build, $0.demand.runningElsewhere) }, uniquingKeysWith: max)
            }
            admission.tick(runningElsewhere: elsewhere)
        } while await Ticks.next(SlotQueue.tickInterval)
    }
}
