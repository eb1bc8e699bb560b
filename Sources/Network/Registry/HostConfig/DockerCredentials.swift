// Credentials where Docker and podman keep them: in files, in a variable, and with the helper programs that these name.
import HTTPClient
import Images
import Linux
package import SystemPackage
import Tasks

/// Reads the files at each lookup, so that a login during a long build counts.
///
/// Only the primary config.json can fail a build. Any other source that can't be read is skipped with a warning.
package struct DockerCredentials: CredentialSource {
    private struct Source: Sendable {
        enum Content { case variable, dockerFile, podmanFile }

        let name: String
        let content: Content
        var isPrimary = false
        /// Its helpers run as this user; nil: as this process.
        var owner: UserAccount?
    }

    private var sources: [Source]
    /// A closure, so that a dump does not show it.
    private var variable: @Sendable () -> [UInt8]? = { nil }
    private let helperTimeout: Duration
    private var warnings = DistinctWarnings { _ in }

    private static let variableName = "DOCKER_AUTH_CONFIG"

    /// The config.json of `directory` alone.
    package init(directory: FilePath, helperTimeout: Duration = RegistryTimeouts().credentialHelper) {
        sources = [Source(name: directory.appending("config.json").string, content: .dockerFile, isPrimary: true)]
        self.helperTimeout = helperTimeout
    }

    /// All sources of a user's command (Registries.md#credentials).
    ///
    /// - Parameter directory: what `--docker-config` names. Its config.json, if it exists, is the only file read.
    package init(directory: String?, environment: [String: String], warn: @escaping @Sendable (String) -> Void) {
        self.init(
            directory: directory, environment: environment, user: UserAccount.effectiveID,
            caller: UserAccount(sudoCallerIn: environment), warn: warn)
    }

    init(
        directory: String?, environment: [String: String], user: UInt32, caller: UserAccount?,
        warn: @escaping @Sendable (String) -> Void
    ) {
        self.init(directory: DockerConfigDirectory(directory, environment: environment).path)
        warnings = DistinctWarnings(warn)
        let isExclusive = directory != nil && FileSystemCall.exists(FilePath(sources[0].name))
        if let text = environment.nonEmpty(Self.variableName) {
            variable = { Array(text.utf8) }
            sources.insert(Source(name: Self.variableName, content: .variable), at: 0)
        }
        guard !isExclusive else { return }
        let podman =
            environment.nonEmpty("REGISTRY_AUTH_FILE").map { [$0] } ?? [
                environment.nonEmpty("XDG_RUNTIME_DIR").map { $0 + "/containers/auth.json" }
                    ?? "/run/containers/\(user)/auth.json",
                environment.configHome + "/containers/auth.json",
            ]
        sources += podman.map { Source(name: $0, content: .podmanFile) }
        guard directory == nil, let caller else { return }
        sources.append(Source(name: caller.home + "/.docker/config.json", content: .dockerFile, owner: caller))
        sources += [caller.runtimeDirectory, caller.home + "/.config"].map {
            Source(name: $0 + "/containers/auth.json", content: .podmanFile, owner: caller)
        }
    }

    package func credential(for host: String, repository: String?) async throws -> Credential? {
        for source in sources {
            let found =
                source.isPrimary
                ? try await credential(in: source, host, repository)
                : try await readableCredential(in: source, host, repository)
            if let found { return found }
        }
        return nil
    }

    /// That of the primary config, where the variable hides it. GitLab's runners pull a job's image with the variable's login,
    /// which often can only read.
    package func secondLogin(for host: String, repository: String?) async throws -> Credential? {
        guard sources[0].content == .variable,
            let first = try await readableCredential(in: sources[0], host, repository)
        else { return nil }
        let second = try await readableCredential(in: sources[1], host, repository)
        return second == first ? nil : second
    }

    package func fallback(for host: String, repository: String?) async throws -> CredentialFallback? {
        guard sources.count > 1, let primary = sources.first(where: \.isPrimary) else { return nil }
        return CredentialFallback(credential: try await credential(in: primary, host, repository))
    }

    private func readableCredential(in source: Source, _ host: String, _ repository: String?) async throws
        -> Credential?
    {
        do {
            return try await credential(in: source, host, repository)
        } catch let error as CredentialError {
            warnings.warn("skipping the credentials of \(source.name): \(error.clause)")
            return nil
        }
    }

    /// The order is Docker's: the host's helper or else the general one, then the file itself.
    private func credential(in source: Source, _ host: String, _ repository: String?) async throws -> Credential? {
        do {
            let bytes =
                source.content == .variable
                ? variable() : try ConfigFile.read(FilePath(source.name), mayBlock: source.isPrimary)
            guard let bytes else { return nil }
            let config = try AuthConfig(bytes)
            if let query = config.helperQuery(host, repository) {
                let helper = CredentialHelper(name: query.helper, timeout: helperTimeout, user: source.owner)
                for server in query.servers {
                    if let credential = try await helper.credential(for: server) { return credential }
                }
            }
            return try config.credential(host, repository)
                ?? (source.content == .dockerFile ? config.soleCredential(host) : nil)
        } catch let error as ConfigError {
            throw CredentialError.unreadable(file: source.name, line: error.line, reason: error.reason)
        }
    }
}

/// Why credentials could not be had; a sentence that never holds one.
package enum CredentialError: Error, CustomStringConvertible {
    case unreadable(file: String, line: Int?, reason: String)
    case helper(name: String, reason: String)

    package var description: String {
        switch self {
        case .unreadable(let file, let line, let reason):
            "\(file): can't read credentials: \(Self.located(reason, line)). Correct the file or log in again with "
                + "\"docker login\" or \"weft cr login\"."
        case .helper(let name, let reason):
            "The credential helper docker-credential-\(PrintableText.escaped(name)) failed: \(reason). Install it, "
                + "or remove it from Docker's config.json."
        }
    }

    /// For a warning that names the source itself.
    fileprivate var clause: String {
        switch self {
        case .unreadable(_, let line, let reason): Self.located(reason, line)
        case .helper(let name, let reason): "docker-credential-\(PrintableText.escaped(name)): \(reason)"
        }
    }

    private static func located(_ reason: String, _ line: Int?) -> String {
        line.map { "line \($0): \(reason)" } ?? reason
    }
}
