// The TLS settings for each server that one route leads to.
import HTTPClient
import Synchronization
import TLS

/// Servers share one set of CAs, except nodes of the mesh and those that have files in `certs.d`. The files are read
/// again after a while, so a node takes a renewed certificate without a restart.
final class OriginTLS: Sendable {
    /// What an error can say about a server's files.
    struct Known: Sendable {
        var contents = CertificateDirectories.Contents(CertificateDirectories.Files())
        /// False if the route shows no client certificate to this server.
        var mayIdentify = true
    }

    private struct Entry {
        let files: CertificateDirectories.Files
        let known: Known
        let settings: ClientTLS
        var readAt: Duration
    }

    private struct State {
        var shared: ClientTLS?
        var entries: [String: Entry] = [:]
    }

    static let filesLifetime = Duration.seconds(30)

    private let configuration: RegistryConfiguration
    private let route: Route
    private let state = Mutex(State())

    init(_ configuration: RegistryConfiguration, _ route: Route) {
        var configuration = configuration
        if !route.verifiesTLS { configuration.skipsTLSVerification = true }
        self.configuration = configuration
        self.route = route
    }

    func known(at address: WebAddress) -> Known { state.withLock { $0.entries[address.origin]?.known } ?? Known() }

    @Sendable func settings(of origin: String) -> ClientTLS {
        guard let address = WebAddress(origin) else { return configuration.tls(adding: []) }
        let now = configuration.timing.now()
        return state.withLock { state in
            let old = state.entries[address.origin]
            if let old, now - old.readAt < Self.filesLifetime { return old.settings }
            let files = configuration.certificateFolders.files(of: address)
            var entry = old?.files == files ? old : nil
            entry?.readAt = now
            let current = entry ?? newEntry(files, at: address, now, &state.shared)
            state.entries[address.origin] = current
            return current.settings
        }
    }

    private func newEntry(
        _ files: CertificateDirectories.Files, at address: WebAddress, _ now: Duration, _ shared: inout ClientTLS?
    ) -> Entry {
        let known = Known(contents: CertificateDirectories.Contents(files), mayIdentify: mayIdentify(at: address))
        let identity = known.mayIdentify ? known.contents.identity : nil
        let isShared =
            known.contents.authorities.isEmpty && identity == nil && configuration.identity?.names(address) != true
        let settings =
            (isShared ? shared : nil)
            ?? configuration.tls(at: address, adding: known.contents.authorities, as: identity)
        if isShared { shared = settings }
        return Entry(files: files, known: known, settings: settings, readAt: now)
    }

    /// It goes by the address and not by the route alone, because a mirror may redirect to any server.
    private func mayIdentify(at address: WebAddress) -> Bool {
        guard route.role == .registry || route.role == .mirror else { return false }
        return configuration.certificateHosts?.isDisjoint(with: CertificateDirectories.names(of: address)) != true
            || route.role == .mirror && configuration.hosts.isMirror(address.hostAndPort)
    }
}
