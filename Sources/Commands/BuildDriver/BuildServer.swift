// Runs the builds of a long-lived process: what they share on a mesh, and what must go with each.
package import CommandSupport
import Fetching
import Linux
package import Registry
import RemoteExecution
package import Reports
import Solver

package struct BuildServer: Sendable {
    let stealing = WorkStealing()
    let signedSteps = SignedSteps()

    package init() {}

    /// See `NodeParts.served`.
    package func run<Value>(
        on host: NodeParts, credentials: any CredentialSource, isConfined: Bool, stop: StopSignals,
        report: @escaping @Sendable (BuildEvent) -> Void, _ build: (NodeParts) async throws -> Value
    ) async throws -> Value {
        let parts = host.served(by: self, credentials: credentials, isConfined: isConfined, stop: stop, report: report)
        // What the build gave to `call` holds its parts, and so would keep itself alive.
        defer { stop.call {} }
        let result: Result<Value, any Error>
        do { result = .success(try await build(parts)) } catch { result = .failure(error) }
        try? await parts.client.shutdown()
        try await parts.threads.run { parts.remotes.removeAll() }
        return try result.get()
    }
}
