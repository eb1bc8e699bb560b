// Chooses the agents of a command, and gives each the id by which steps name it (SSH.md#which-agent).
import Digests
import Linux
import Synchronization
package import SystemPackage

/// Nothing is looked for or started until it is asked for.
package final class SSHAgents: Sendable {
    package typealias ForwardedExchange = @Sendable (_ id: String, _ request: [[UInt8]]) async throws -> [UInt8]

    /// Gives a secret that the jobs of one mesh identity or scope share, for the ids of their agents. Nil uses `secretFile`.
    package typealias SharedSecret = @Sendable () -> [UInt8]?

    /// werf's.
    private static let defaultKeyNames = ["id_rsa", "id_dsa"]
    private static let secretBytes = 32

    private struct State {
        /// By the paths that `ssh:` gives; none for the command's own.
        var agents: [[String]: SSHAgent?] = [:]
        var ids: [[String]: String] = [:]
        var secret: [UInt8]?
    }

    /// Of `--ssh-key`.
    private let keys: SSHAgent.Source?
    private let host: SSHHost
    private let projectDirectory: FilePath
    private let secretFile: FilePath?
    private let sharedSecret: SharedSecret
    private let forwarding: (caller: String, exchange: ForwardedExchange)?
    private let state = Mutex(State())

    /// - Parameters:
    ///   - keys: the values of `--ssh-key`, which are read now. One that is unusable gets a warning.
    ///   - projectDirectory: where relative paths of `ssh:` begin.
    ///   - secretFile: keeps ids the same from one command to the next; created at its first use.
    package init(
        keys: [String], host: SSHHost, projectDirectory: FilePath, secretFile: FilePath?,
        sharedSecret: @escaping SharedSecret = { nil }
    ) {
        self.sharedSecret = sharedSecret
        self.keys =
            keys.isEmpty
            ? nil
            : Self.source(of: keys, host) { argument throws(SSHAgentError) in try SSHKey(argument: argument, host: host)
            }
        if case .unusable(let error) = self.keys { host.warn("whatever uses the SSH agent will fail: \(error)") }
        self.host = host
        self.projectDirectory = projectDirectory
        self.secretFile = secretFile
        forwarding = nil
    }

    /// The agents of a remote caller, and none of this host. An agent's paths are its id alone.
    ///
    /// - Parameter caller: goes into the ids, so that callers share no step that used an agent.
    package init(
        of caller: String, host: SSHHost, secretFile: FilePath?, sharedSecret: @escaping SharedSecret = { nil },
        exchange: @escaping ForwardedExchange
    ) {
        self.sharedSecret = sharedSecret
        keys = nil
        self.host = host
        projectDirectory = "/"
        self.secretFile = secretFile
        forwarding = (caller, exchange)
    }

    /// Whether the command line names keys.
    package var hasKeys: Bool { keys != nil }

    /// Of `--ssh-key`, else `SSH_AUTH_SOCK`, else the default keys.
    package var standard: SSHAgent? { agent(at: []) }

    /// The agent of one socket or of key files; without paths, the standard one.
    package func agent(at paths: [String]) -> SSHAgent? {
        state.withLock { state in
            if let known = state.agents[paths] { return known }
            let agent = choose(paths).map { SSHAgent($0, host: host) }
            state.agents[paths] = .some(agent)
            return agent
        }
    }

    /// Nil when there is no such agent. One that can't be used has an id, and fails in the step that needs it.
    ///
    /// The id is in the cache keys of steps. It is the same for one user, store and set of key files, and can't be guessed.
    /// With a shared secret it is also the same for other users and stores, and for equal keys at other paths.
    package func id(at paths: [String]) -> String? {
        if let known = state.withLock({ $0.ids[paths] }) { return known }
        guard let source = agent(at: paths)?.source else { return nil }
        let shared = sharedSecret()
        var words = (shared == nil ? [host.environment["SUDO_UID"] ?? "\(UserAccount.effectiveID)"] : []) + paths
        switch source {
        case .socket: break
        case .forwarded: words += ["forwarded", forwarding?.caller ?? ""]
        case .unusable: words.append("")
        case .keys(let keys), .defaultKeys(let keys):
            words = (shared == nil ? words : ["keys"]) + keys.map { BlobDigest(of: $0.bytes).hex }
        }
        return state.withLock { state in
            let secret = shared ?? state.secret ?? readSecret()
            let id = BlobDigest(of: secret + words.joined(separator: "\0").utf8).hex
            state.secret = secret
            state.ids[paths] = id
            return id
        }
    }

    /// Nil for an id that `id(at:)` has not given.
    package func agent(id: String) -> SSHAgent? {
        guard let paths = state.withLock({ $0.ids.first { $0.value == id }?.key }) else { return nil }
        return agent(at: paths)
    }

    private func choose(_ paths: [String]) -> SSHAgent.Source? {
        if let exchange = forwarding?.exchange {
            return .forwarded { try await exchange(paths.first ?? "default", $0) }
        }
        let paths = paths.map { projectDirectory.pushing(FilePath(host.expanding($0))).string }
        guard paths.isEmpty else { return source(at: paths) }
        if let keys { return keys }
        if let path = host.environment["SSH_AUTH_SOCK"], Self.isListening(path) { return .socket(path) }
        let found = host.homes.lazy.map { home in
            Self.defaultKeyNames.map { "\(home)/.ssh/\($0)" }.filter(SSHKey.exists)
        }
        let defaults = (found.first { !$0.isEmpty } ?? []).compactMap { path in
            do {
                return try Self.usable(try SSHKey(path: path), host)
            } catch {
                host.warn("a default SSH key is skipped: \(error)")
                return nil
            }
        }
        return defaults.isEmpty ? nil : .defaultKeys(defaults)
    }

    private func source(at paths: [String]) -> SSHAgent.Source {
        guard let socket = paths.first(where: { (try? Kernel.status(of: SSHAgent.open($0)))?.kind == .socket }) else {
            return Self.source(of: paths, host, SSHKey.init(path:))
        }
        if paths.count == 1 { return .socket(socket) }
        return .unusable(SSHAgentError("`ssh` takes one socket or key files, and \(socket) is a socket"))
    }

    private static func source(
        of names: [String], _ host: SSHHost, _ read: (String) throws(SSHAgentError) -> SSHKey
    ) -> SSHAgent.Source {
        do throws(SSHAgentError) {
            return .keys(try names.map { name throws(SSHAgentError) in try usable(try read(name), host) })
        } catch { return .unusable(error) }
    }

    private static func isListening(_ path: String) -> Bool {
        (try? AgentSocket(connectingTo: try SSHAgent.open(path))) != nil
    }

    private static func usable(_ key: SSHKey, _ host: SSHHost) throws(SSHAgentError) -> SSHKey {
        guard key.needsPassphrase, host.prompt == nil else { return key }
        throw SSHAgentError(
            "\(key.path) needs a passphrase, and there is no terminal to ask on: use --ssh-key "
                + "file://PASSPHRASE@\(key.path), or an SSH agent")
    }

    /// Where the file can't be kept, ids last for this command only: that costs cache hits and nothing else.
    private func readSecret() -> [UInt8] {
        let new = (0..<Self.secretBytes).map { _ in UInt8.random(in: .min ... .max) }
        guard let secretFile else { return new }
        func read() -> [UInt8]? { try? Kernel.readAll(Handle.open(path: secretFile.string), limit: Self.secretBytes) }
        let known = read()
        if let known, known.count == Self.secretBytes { return known }
        if let file = try? AtomicFile(secretFile, durability: .content), (try? file.append(new)) != nil {
            if SSHKey.exists(secretFile.string) { try? file.commit() } else { _ = try? file.commitIfAbsent() }
        }
        return read().flatMap { $0.count == Self.secretBytes ? $0 : nil } ?? new
    }
}
