// What has to be done to make a stage's layer: everything expanded and resolved, nothing left to decide.
package import Digests
package import Images

package enum StageWork: Sendable {
    /// Only the configuration changes: no process, no disk.
    case config
    /// An image of a registry, whose layers are fetched when something is built on it.
    case base(BaseImage)
    case run(RunWork)
    case copy(CopyWork)
    /// Creates a directory, and its parents, where there is none; `owner` is a USER text, empty for root.
    case makeDirectory(path: String, owner: String)
    /// The whole of an unstaged image: its parent's content under werf's digest.
    case collect
    case stapel(StapelWork)

    /// True when the stage can add a layer.
    package var changesFiles: Bool {
        switch self {
        case .config, .base, .collect: false
        case .run, .copy, .makeDirectory, .stapel: true
        }
    }
}

extension StageWork {
    /// Its layer does not depend on what is below it.
    package var needsNothingBelow: Bool { if case .copy(let copy) = self { copy.needsNothingBelow } else { false } }

    package var copiesFromStage: Bool {
        if case .copy(let copy) = self, case .stage = copy.source { true } else { false }
    }

    /// What ADD fetches from the web for it.
    package var remoteFiles: [RemoteFile] { if case .copy(let copy) = self { copy.remoteFiles } else { [] } }

    /// The network, environment and mounts of its process; nil when it starts none.
    package var process: RunWork? {
        switch self {
        case .run(let run): run
        case .stapel(let stapel): stapel.commands?.process(arguments: [])
        case .config, .base, .copy, .makeDirectory, .collect: nil
        }
    }

    package var mounts: [RunMount] { process?.mounts ?? [] }
}

/// A base image as it was resolved: immutable from here on.
package struct BaseImage: Sendable {
    package let reference: ImageReference
    package let manifestDigest: BlobDigest
    package let manifest: Manifest
    package let config: ImageConfig
    /// Set for the result of another build, such as a linked target of bake.
    package internal(set) var linked: FinishedImage?

    package init(
        reference: ImageReference, manifestDigest: BlobDigest, manifest: Manifest, config: ImageConfig
    ) {
        self.reference = reference
        self.manifestDigest = manifestDigest
        self.manifest = manifest
        self.config = config
    }
}

package struct RunWork: Sendable {
    /// The process's arguments; the first is the program.
    package let arguments: [String]
    /// `NAME=value`, build arguments included.
    package let environment: [String]
    /// More of them: proxy settings, which are in no name.
    package let proxies: [String]
    package let workingDirectory: String
    /// As USER wrote it; empty for root.
    package let user: String
    package let mounts: [RunMount]
    package let network: RunNetwork
    /// RUN or the image asks for the host's own network, not only for a way out. It counts only where the host's
    /// user builds: on a node the build's class decides. It is in the key only of a step that declares a `LocalProxy`.
    package let wantsHostNetwork: Bool
    /// More lines for /etc/hosts: `host:address`, where the address may be `hostGateway`.
    package let hosts: [String]
    /// Stands for an address of the host that runs the step.
    package static let hostGateway = "host-gateway"
    /// A script that is the program itself (`RUN <<EOF` with a `#!` line), placed beside the process.
    package let script: [UInt8]?
    package let scriptName: String?
    /// Nil for the default.
    package var hostname: String?
    /// At most one for each resource.
    package var ulimits: [Ulimit] = []
    package var declaredInputs = DeclaredInputs()
    /// What the command writes to its cache mounts is kept even if it fails. It is in no key.
    package var keepsFailedWrites = false
    /// Cache mounts know the step by this name, which survives edits of its command. It is in no key. Nil stands for the
    /// step's title.
    package var stableName: String?

    package init(
        arguments: [String], environment: [String], proxies: [String] = [], workingDirectory: String, user: String,
        mounts: [RunMount],
        network: RunNetwork, wantsHostNetwork: Bool = false, hosts: [String], script: [UInt8]?, scriptName: String?
    ) {
        self.arguments = arguments
        self.environment = environment
        self.proxies = proxies
        self.workingDirectory = workingDirectory
        self.user = user
        self.mounts = mounts
        self.network = network
        self.wantsHostNetwork = wantsHostNetwork
        self.hosts = hosts
        self.script = script
        self.scriptName = scriptName
    }
}

extension RunWork {
    /// Variables that may reach a process without being declared; each has a spelling in capitals, too.
    package static let proxyNames = ["http_proxy", "https_proxy", "ftp_proxy", "no_proxy", "all_proxy"]

    /// The `proxies` for the proxy settings among `values`. Each has two spellings, whichever of them was given; of two
    /// values that of the lower-case one counts. A variable that the step has anyway is left out.
    package static func proxies(among values: [String: String], beside isDeclared: (String) -> Bool) -> [String] {
        proxyNames.flatMap { name -> [String] in
            let given = values.filter { $0.key.lowercased() == name }
            guard let value = given.max(by: { $0.key < $1.key })?.value, !value.isEmpty else { return [] }
            return [name.uppercased(), name].filter { !isDeclared($0) }.map { $0 + "=" + value }
        }
    }

    /// Whether `NAME=value` is one of them.
    package static func isProxy(_ entry: String) -> Bool {
        guard let name = entry.split(separator: "=", omittingEmptySubsequences: false).first, name != entry[...] else {
            return false
        }
        return proxyNames.contains { $0 == name || $0.uppercased() == name }
    }
}

package enum RunNetwork: String, Sendable {
    case host
    case none
}

package enum CacheMountSharing: String, Sendable {
    /// Steps may run at once, each on its own layer.
    case shared
    /// Steps may run at once too, but their programs do not expect each other's changes.
    case `private`
    /// A step waits while another one with a locked mount runs on its host.
    case locked
    /// Stapel's `tmp_dir`: a step finds only what its writers left, and no remote cache gets that.
    case temporary
}

package enum RunMount: Sendable {
    case bind(from: ContentSource, source: String, target: String, writable: Bool)
    /// `mode`, `uid` and `gid` are nil where nothing was written: caches with and without them are different ones.
    case cache(
        id: String, from: ContentSource?, source: String, target: String, sharing: CacheMountSharing, readOnly: Bool,
        mode: UInt32?, uid: UInt32?, gid: UInt32?)
    case tmpfs(target: String, byteCount: Int64?, readOnly: Bool)
    /// `target` nil: only the environment variable is wanted.
    case secret(
        id: String, target: String?, environment: String?, required: Bool, mode: UInt32, uid: UInt32, gid: UInt32)
    /// `fromPath`: an absolute path of the client. `build` is unique per build, so no other build has the step's key.
    case hostPath(path: String, target: String, build: String)
    /// The socket of the client's SSH agent. `agent` is a secret of that client, so no other one has the step's key.
    case ssh(agent: String, target: String, mode: UInt32, uid: UInt32, gid: UInt32)
}

extension RunWork {
    /// Whether a file with that name lies in the folder of scripts, and nowhere else.
    package static func isScriptName(_ name: String) -> Bool {
        !["", ".", ".."].contains(name) && !name.utf8.contains { $0 == 0 || $0 == UInt8(ascii: "/") }
    }
}
