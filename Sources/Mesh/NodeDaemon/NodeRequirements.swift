// What a node's config asks of its host.
import Etcd
import Sandbox
package import Settings

package enum NodeRequirements {
    /// Throws the first thing that the host lacks, with the cure. A standalone registry runs no steps.
    package static func check(_ settings: NodeSettings) throws {
        guard settings.peers != nil else { return }
        try HostProbes.requireForSteps(store: settings.store)
        if case .voters(let names, _) = settings.ledger, names.contains(settings.name) { _ = try EtcdProgram.find() }
    }
}
