// The SSH agents and the clones with which a Dockerfile's build fetches repositories.
import BlobStore
import CommandSupport
import Digests
import FoundationEssentials
import Git
import Linux
import SSH
import SystemPackage

struct GitAccess {
    /// What git needs to find its programs, proxies and CAs.
    private static let confinedVariables: Set = [
        "PATH", "HTTP_PROXY", "HTTPS_PROXY", "NO_PROXY", "ALL_PROXY", "SSL_CERT_FILE", "SSL_CERT_DIR", "GIT_SSL_CAINFO",
    ]

    let agents: SSHAgents
    let clones: RemoteCache

    init(for caller: (any BuildCaller)?, _ parts: NodeParts) throws {
        let directory = FilePath(FileManager.default.currentDirectoryPath)
        let environment = ProcessInfo.processInfo.environment
        agents =
            if let caller {
                SSHAgents(
                    of: caller.name, host: SSHHost(environment: environment, prompt: nil) { _ in },
                    secretFile: parts.store.root.appending("ssh-id")
                ) { try await caller.exchange($1, withAgent: $0) }
            } else {
                SSHAgents(ofCommand: [], in: directory, store: parts.flags)
            }
        // In a terminal, Ctrl-C reaches git itself.
        func stoppable(_ git: GitProgram) throws -> GitProgram {
            var git = git
            git.fetchStop = caller == nil ? nil : try StopSignal()
            return git
        }
        guard let caller, caller.isConfined else {
            clones = RemoteCache(
                try stoppable(GitProgram(sshAgents: agents)), in: parts.store.root, projectDirectory: directory)
            return
        }
        // A clone gives a commit that it has without asking the remote, so callers share none. ssh would use the owner's keys
        // whatever HOME is.
        let home = parts.store.root.appending("callers").appending(BlobDigest(of: Array(caller.name.utf8)).hex)
        try FileManager.default.createDirectory(
            atPath: home.string, withIntermediateDirectories: true, attributes: [.posixPermissions: 0o700])
        let variables =
            environment.filter { Self.confinedVariables.contains($0.key.uppercased()) }.map { "\($0)=\($1)" }
            + ["HOME=\(home)", "GIT_CONFIG_NOSYSTEM=1", "GIT_ALLOW_PROTOCOL=http:https:git"]
        clones = RemoteCache(try stoppable(GitProgram(environment: variables)), in: home, projectDirectory: home)
    }
}
