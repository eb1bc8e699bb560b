// Saves and removes logins in a directory of Docker's config, or with the helpers that it names (Registries.md#logging-in).
import Linux
package import SystemPackage

package struct DockerConfigDirectory: Sendable {
    package let path: FilePath

    package static let fileName = "config.json"
    private static let variableName = "DOCKER_AUTH_CONFIG"

    package init(_ path: FilePath) { self.path = path }

    /// - Parameter written: what `--docker-config` names; nil for the directory in the user's home.
    package init(_ written: String?, environment: [String: String]) {
        path = FilePath(written ?? environment.home + "/.docker")
    }

    package var file: FilePath { path.appending(Self.fileName) }

    /// The bytes of config.json; nil when there is none.
    package func content() throws -> [UInt8]? { try naming(file.string) { try ConfigFile.read(file, mayBlock: true) } }

    /// - Returns: the name of the helper that took the password; nil when the file has it.
    package func save(_ login: RegistryLogin) async throws -> String? {
        let helper = try helper(of: login.server)
        try await helper?.store(user: login.user, password: login.password, for: login.server.key)
        try update { try $0.set(login, isInHelper: helper != nil) }
        return helper?.name
    }

    /// - Returns: whether there was a login.
    package func remove(_ server: LoginServer) async throws -> Bool {
        let keys = try naming(file.string) { try document().keys(of: server) }
        var isErased = false
        if let helper = try helper(of: server) {
            for key in Set(keys + [server.key]).sorted() where try await helper.erase(key) { isErased = true }
        }
        if !keys.isEmpty { try update { try $0.remove(server) } }
        return isErased || !keys.isEmpty
    }

    /// Writes config.json as a copy of `content` with `login` in the file itself. A helper's store outlives the
    /// directory and is shared with the user's other configs, so none is given the login.
    ///
    /// - Parameter source: where `content` is from, for errors.
    package func create(from content: [UInt8], source: String, adding login: RegistryLogin?) throws {
        let document = try naming(source) {
            var document = try DockerConfigDocument(content)
            guard let login else { return document }
            try document.detachHelper(of: login.server)
            // Logins for a path of the server would go before this one.
            try document.remove(login.server)
            try document.set(login, isInHelper: false)
            return document
        }
        try write(document)
    }

    /// A warning when `DOCKER_AUTH_CONFIG` has a login that builds take before that of any directory.
    package static func overrideWarning(for server: LoginServer, environment: [String: String]) -> String? {
        guard let text = environment.nonEmpty(variableName), let config = try? AuthConfig(Array(text.utf8)),
            config.soleCredential(server.host) != nil
        else { return nil }
        return "\(variableName) has a login for \(server.host), which builds try first"
    }

    private func document() throws -> DockerConfigDocument { try DockerConfigDocument(try content() ?? []) }

    private func helper(of server: LoginServer) throws -> CredentialHelper? {
        try naming(file.string) { try document().helper(of: server) }
            .map { CredentialHelper(name: $0, timeout: RegistryTimeouts().credentialHelper) }
    }

    /// Under the directory's lock, so that simultaneous logins keep each other's entries.
    private func update(_ change: (inout DockerConfigDocument) throws -> Void) throws {
        do { try Kernel.ensureDirectoryAndParents(path, mode: 0o700) } catch {
            throw LoginError("can't create the directory \(path): \(error.reason)")
        }
        // NFS can't lock a directory; the file is replaced whole all the same.
        let lock = try? Flock(directory: path)
        try? lock?.wait()
        defer { lock?.release() }
        try write(
            naming(file.string) {
                var changed = try document()
                try change(&changed)
                return changed
            })
    }

    /// A link stays a link. The file keeps its owner and its group's access; others get none.
    private func write(_ document: DockerConfigDocument) throws {
        do throws(SystemError) {
            var target = (try? Kernel.realPath(file)) ?? file
            if let missing = try? Kernel.readLink(FileName(target.string), at: Kernel.workingDirectory) {
                target = path.pushing(FilePath(missing.text))
            }
            let old = try Kernel.status(FileName(target.string), at: Kernel.workingDirectory)
            guard old?.kind ?? .regular == .regular else {
                throw SystemError(call: "write", path: target.string, code: Errno.invalidArgument.rawValue)
            }
            let draft = try AtomicFile(target, durability: .contentAndName)
            try draft.append(document.bytes)
            let handle = try Handle.duplicate(of: draft.descriptor)
            // Another group must not inherit the access of the old one.
            if let old, (try? Kernel.chown(of: handle, FileOwner(uid: old.owner, gid: old.group))) != nil {
                try Kernel.changeMode(of: handle, old.permissions & 0o660)
            }
            try draft.commit()
        } catch {
            throw LoginError("can't write \(file): \(error.reason); name another directory with --docker-config")
        }
    }

    private func naming<Value>(_ source: String, _ read: () throws -> Value) throws -> Value {
        do { return try read() } catch let error as ConfigError {
            throw LoginError("\(error.place(in: source)): not a docker config: \(error.reason); correct or remove it")
        }
    }
}
