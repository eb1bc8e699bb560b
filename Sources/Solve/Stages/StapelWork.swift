// What one Stapel stage does to files. Its parts are carried out in the order of the fields and end in one layer.

package struct StapelWork: Sendable {
    /// Mount points whose content in the base is removed.
    package var emptied: [String]
    package var git: [GitFiles]
    package var imports: [ImportedFiles]
    package var commands: StapelCommands?

    package init(
        emptied: [String] = [], git: [GitFiles] = [], imports: [ImportedFiles] = [], commands: StapelCommands? = nil
    ) {
        self.emptied = emptied
        self.git = git
        self.imports = imports
        self.commands = commands
    }
}

/// The archive or the patch of one git mapping: paths are removed first, then files are written.
package struct GitFiles: Hashable, Sendable {
    /// The files to write; nil when there are none.
    package var context: ContextKey?
    /// The directory that the context's paths and `removed` are relative to: `to`, or its parent for a single file.
    package var directory: String
    /// `add` is a file, so `directory` keeps its owner.
    package var isSingleFile: Bool
    /// Directories that exist keep their owners.
    package var isPatch = false
    package var removed: [[UInt8]]
    /// Files whose content alone changed: they keep the mode, owner and attributes that they have in the image.
    package var edited: [[UInt8]] = []
    /// Names or numbers; empty where none was given.
    package var owner: String
    package var group: String

    package init(
        context: ContextKey?, directory: String, isSingleFile: Bool = false, removed: [[UInt8]] = [],
        owner: String = "",
        group: String = ""
    ) {
        self.context = context
        self.directory = directory
        self.isSingleFile = isSingleFile
        self.removed = removed
        self.owner = owner
        self.group = group
    }
}

/// Which files of an image an import takes.
package struct ImportSelection: Hashable, Sendable {
    /// Absolute and cleaned.
    package var add: String
    /// Globs relative to `add`.
    package var includes: [String]
    package var excludes: [String]

    /// Keys and stored checksums of a selection with globs carry a mark, since weft 0.1.0 selected other files for them.
    package var hasRsyncGlobs: Bool { !includes.isEmpty || !excludes.isEmpty }

    package init(add: String, includes: [String] = [], excludes: [String] = []) {
        self.add = add
        self.includes = includes
        self.excludes = excludes
    }
}

package struct ImportedFiles: Hashable, Sendable {
    /// One of the stage's sources.
    package var source: StageIndex
    package var selection: ImportSelection
    package var to: String
    /// Names of the target image or numbers; empty keeps the source's.
    package var owner: String
    package var group: String

    package init(source: StageIndex, selection: ImportSelection, to: String, owner: String = "", group: String = "") {
        self.source = source
        self.selection = selection
        self.to = to
        self.owner = owner
        self.group = group
    }
}

/// One process, run as root in `/` with an interpreter of the host.
package struct StapelCommands: Sendable {
    package enum Language: String, Sendable {
        case bash
        case ansible
    }

    /// These change with every commit, and werf reuses a stage whatever they are.
    package static let commitVariables = DeclaredInputs(
        variables: ["WERF_COMMIT_HASH", "WERF_COMMIT_TIME_HUMAN", "WERF_COMMIT_TIME_UNIX", gitSourcesVariable])
    package static let gitSourcesVariable = "WERF_GIT_SOURCES"

    package var language: Language
    /// Shell commands, or Ansible tasks as JSON.
    package var items: [String]
    /// `NAME=value`.
    package var environment: [String]
    package var mounts: [RunMount]
    package var network: RunNetwork
    /// As `RunWork.wantsHostNetwork`.
    package var wantsHostNetwork: Bool
    /// Targets of `mounts` that stay in the image, with their parents.
    package var keptMountPoints: [String]
    /// As `RunWork.proxies`.
    package var proxies: [String]

    package init(
        language: Language, items: [String], environment: [String] = [], proxies: [String] = [],
        mounts: [RunMount] = [], keptMountPoints: [String] = [],
        network: RunNetwork = .host, wantsHostNetwork: Bool = false
    ) {
        self.language = language
        self.items = items
        self.environment = environment
        self.proxies = proxies
        self.mounts = mounts
        self.keptMountPoints = keptMountPoints
        self.network = network
        self.wantsHostNetwork = wantsHostNetwork
    }

    /// - Parameter overrides: `NAME=value`, replacing variables of the same names.
    package func process(arguments: [String], overrides: [String] = []) -> RunWork {
        let names = Set(overrides.map { $0.prefix { $0 != "=" } })
        let kept = environment.filter { !names.contains($0.prefix { $0 != "=" }) }
        var work = RunWork(
            arguments: arguments, environment: kept + overrides, proxies: proxies, workingDirectory: "/", user: "0:0",
            mounts: mounts, network: network, wantsHostNetwork: wantsHostNetwork, hosts: [], script: nil,
            scriptName: nil)
        work.declaredInputs = Self.commitVariables
        return work
    }
}
