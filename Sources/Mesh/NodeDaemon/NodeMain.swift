// Runs the node that a config describes: a member of a mesh, or a standalone registry.
import Linux
package import Logging
package import Settings

package enum NodeMain {
    package static func run(_ settings: NodeSettings, _ logger: Logger) async throws {
        // Both kinds start threads as they are created.
        Heap.limitFragmentation()
        DescriptorLimit.raise()
        guard settings.tls != nil || settings.peers != nil else { return try await SoleNode(settings, logger).run() }
        try await NodeProcess(settings, logger).run()
    }
}
