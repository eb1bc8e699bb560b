// The SSH agents and the clones with which a Dockerfile's build fetches repositories.
import BlobStore
import BuildDriver
import CommandOptions
import CommandSupport
import FoundationEssentials
import Git
import Linux
import SSH
import Stages
import Synchronization
import SystemPackage

struct GitAccess {
    let agents: SSHAgents
    let clones: CloneStore

    init(for caller: (any BuildCaller)?, _ environment: BuildEnvironment) throws {
        let directory = FilePath(FileManager.default.currentDirectoryPath)
        let variables = environment.toolVariables.map { "\($0)=\($1)" }
        agents =
            if let caller {
                SSHAgents(
                    of: caller.name, host: SSHHost(environment: environment.toolVariables, prompt: nil) { _ in },
                    secretFile: environment.store.root.appending("ssh-id"),
                    sharedSecret: { [partition = environment.tenant?.partition] in
                        partition.flatMap { $0.isScoped ? Array($0.scope.utf8) : nil }
                    }
                ) { try await caller.exchange($1, withAgent: $0) }
            } else {
                SSHAgents(ofCommand: [], in: directory, store: environment.flags, variables: environment.toolVariables)
            }
        let copies = InputCopies(environment.store)
        func cache(_ git: GitProgram, in home: FilePath, from directory: FilePath) throws -> CloneStore {
            var git = git
            // In a terminal, Ctrl-C reaches git itself.
            git.fetchStop = caller == nil ? nil : try StopSignal()
            // The clones stay as long as the cache, which is one build's.
            let uses = Mutex<[InputCopies.Use]>([])
            return CloneStore(git, in: home, projectDirectory: directory) { clone in
                let use = try copies.use(.clone, at: [clone])
                uses.withLock { $0.append(use) }
            }
        }
        guard let caller, caller.isConfined else {
            clones = try cache(
                GitProgram(environment: variables, sshAgents: agents), in: environment.store.root, from: directory)
            return
        }
        // A clone gives a commit that it has without asking the remote, so callers share none. ssh would use the owner's keys
        // whatever HOME is.
        let home = copies.home(of: caller.name)
        try FileManager.default.createDirectory(
            atPath: home.string, withIntermediateDirectories: true, attributes: [.posixPermissions: 0o700])
        let confinement = ["HOME=\(home)", "GIT_CONFIG_NOSYSTEM=1", "GIT_ALLOW_PROTOCOL=http:https:git"]
        clones = try cache(GitProgram(environment: variables + confinement), in: home, from: home)
    }
}
