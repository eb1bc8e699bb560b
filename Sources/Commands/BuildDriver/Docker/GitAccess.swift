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
    let agents: SSHAgents
    let clones: RemoteCache

    init(for caller: (any BuildCaller)?, _ environment: BuildEnvironment) throws {
        let directory = FilePath(FileManager.default.currentDirectoryPath)
        let variables = environment.toolVariables.map { "\($0)=\($1)" }
        agents =
            if let caller {
                SSHAgents(
                    of: caller.name, host: SSHHost(environment: environment.toolVariables, prompt: nil) { _ in },
                    secretFile: environment.store.root.appending("ssh-id")
                ) { try await caller.exchange($1, withAgent: $0) }
            } else {
                SSHAgents(ofCommand: [], in: directory, store: environment.flags, variables: environment.toolVariables)
            }
        // In a terminal, Ctrl-C reaches git itself.
        func stoppable(_ git: GitProgram) throws -> GitProgram {
            var git = git
            git.fetchStop = caller == nil ? nil : try StopSignal()
            return git
        }
        guard let caller, caller.isConfined else {
            clones = RemoteCache(
                try stoppable(GitProgram(environment: variables, sshAgents: agents)), in: environment.store.root,
                projectDirectory: directory)
            return
        }
        // A clone gives a commit that it has without asking the remote, so callers share none. ssh would use the owner's keys
        // whatever HOME is.
        let home = environment.store.root.appending("callers").appending(BlobDigest(of: Array(caller.name.utf8)).hex)
        try FileManager.default.createDirectory(
            atPath: home.string, withIntermediateDirectories: true, attributes: [.posixPermissions: 0o700])
        let confinement = ["HOME=\(home)", "GIT_CONFIG_NOSYSTEM=1", "GIT_ALLOW_PROTOCOL=http:https:git"]
        clones = RemoteCache(
            try stoppable(GitProgram(environment: variables + confinement)), in: home, projectDirectory: home)
    }
}
