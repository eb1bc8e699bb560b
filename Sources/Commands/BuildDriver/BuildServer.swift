// Runs the builds of a long-lived process, and decides which of its settings they get.
import BlobStore
import CommandOptions
package import CommandSupport
import Fetching
import Linux
import MeshAccess
package import MeshProtocol
package import Registry
import RemoteExecution
package import Reports

package struct BuildServer: Sendable {
    /// Whose build it is.
    package struct Attribution: Sendable {
        /// False for `--call`, and for the reading of a bake file.
        package var isBuild = true
        /// As in `BuildRequest.MountReset`.
        package var commonGeneration: Int64?
        /// As in `BuildRequest`.
        package var bakeID: String?
        /// As `ShippedRequest.groups`.
        let slotGroups: [String]
        /// Asked when the record begins, since a remote context has been fetched by then.
        let describe: @Sendable (inout BuildSummary) -> Void

        package init(slotGroups: [String], describe: @escaping @Sendable (inout BuildSummary) -> Void) {
            self.slotGroups = slotGroups
            self.describe = describe
        }
    }

    /// What one build brings with it.
    package struct Caller: Sendable {
        let credentials: any CredentialSource
        /// No step runs on this host, and no registry sees the server's certificate.
        let isConfined: Bool
        /// Nil for the server's own user, who builds as the server.
        let tenant: Tenant?
        let attribution: Attribution
        let stop: StopSignals
        let report: @Sendable (BuildEvent) -> Void

        package init(
            credentials: any CredentialSource, isConfined: Bool, tenant: Tenant?, attribution: Attribution,
            stop: StopSignals,
            report: @escaping @Sendable (BuildEvent) -> Void
        ) {
            self.credentials = credentials
            self.isConfined = isConfined
            self.tenant = tenant
            self.attribution = attribution
            self.stop = stop
            self.report = report
        }
    }

    /// What the builds share.
    struct Shared: Sendable {
        let connection = SharedConnection()
        let freshSteps = FreshSteps()
        let signedSteps = SignedSteps()
        let baseProofs: BaseProofs
    }

    /// The variables that git needs to find its programs, proxies and CAs.
    private static let confinedVariables: Set = [
        "PATH", "HTTP_PROXY", "HTTPS_PROXY", "NO_PROXY", "ALL_PROXY", "SSL_CERT_FILE", "SSL_CERT_DIR", "GIT_SSL_CAINFO",
    ]

    package let host: BuildHost
    let shared: Shared
    let certificateHosts: Set<String>
    private let ownFlags: RepoOptions
    private let ownVariables: [String: String]

    /// - Parameters:
    ///   - own: the environment of the server's command.
    ///   - certificateHosts: the registries that see this host's client certificate in the builds of confined callers.
    package init(_ own: BuildEnvironment, certificateHosts: [String] = []) {
        self.certificateHosts = Set(certificateHosts.map { $0.lowercased() })
        host = own.host
        shared = Shared(baseProofs: BaseProofs(in: own.store))
        ownFlags = own.flags
        ownVariables = own.toolVariables
    }

    package func run<Value>(for caller: Caller, _ build: (BuildEnvironment) async throws -> Value) async throws -> Value
    {
        let number = shared.freshSteps.begin()
        defer { shared.freshSteps.end(number) }
        let environment = try BuildEnvironment(servedBy: self, for: caller, number: number)
        host.retryNetworks()
        // The build's stop handler holds its environment, which holds the handler.
        defer { caller.stop.call {} }
        let result: Result<Value, any Error>
        await host.store.evictor?.catchUp()
        defer { host.store.evictor?.noteRelease() }
        do { result = .success(try await host.store.pins.withBuildScope { try await build(environment) }) } catch {
            result = .failure(error)
            if caller.attribution.isBuild { await BuildRecording.record(earlyFailure: "\(error)", in: environment) }
        }
        try? await environment.client.shutdown()
        try await host.threads.run { environment.remotes.removeAll() }
        return try result.get()
    }

    /// Only the flags that say how the mesh and registries are reached.
    func flags(for caller: Caller) -> RepoOptions {
        var flags = RepoOptions(
            repo: ":local", secondaryRepo: [], cacheRepo: [], insecureRegistry: ownFlags.insecureRegistry,
            skipTlsVerifyRegistry: ownFlags.skipTlsVerifyRegistry,
            containerRegistryMirror: ownFlags.containerRegistryMirror,
            dockerConfig: nil, homeDir: nil, backendStoragePath: ownFlags.backendStoragePath, synchronization: nil,
            kubeConfig: [], kubeConfigBase64: [], kubeContext: nil, mesh: ownFlags.mesh)
        flags.requireMesh = ownFlags.requireMesh || caller.isConfined
        return flags
    }

    /// The server's owner fetches with their own git and SSH setup.
    func toolVariables(for caller: Caller) -> [String: String] {
        ownVariables.filter { !caller.isConfined || Self.confinedVariables.contains($0.key.uppercased()) }
    }
}
