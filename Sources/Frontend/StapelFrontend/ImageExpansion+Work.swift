// The work of a Stapel stage that was a cache miss.
import Digests
import GoCompat
import Images
import Projects
import Reports
import Solver
import Stages
import StapelStages
import Tasks

extension ImageExpansion {
    private static let agentSocket = "/.werf/tmp/ssh-auth-sock"

    /// The images that the deferred stage reads, then its replacement.
    func build() async throws -> [Stage] {
        guard let stage = request.deferred, let kind = StageKind(rawValue: stage.title.name) else { return [] }
        if kind == .from { return try await from(stage) }
        var config = ContainerConfig()
        if let below, !settings.isDryRun { config = try await world.config(of: below.id).config }
        if let position = kind.position { return try await dependencies(stage, at: position) }
        if kind == .dockerInstructions {
            let changes = try image.docker?.changes(of: config) ?? []
            return [stage.built(by: StapelWork(), on: stage.parent, changes: changes)]
        }
        let mounts = MountLabels.mounts(own: image.mounts, declared: declared, labels: config.labels)
        var work = StapelWork(commands: kind.userStage.flatMap { commands(of: $0, config, mounts) })
        if kind == .gitArchive {
            for mapping in mappings { work.git.append(try await mapping.files.archive()) }
        } else if kind.bringsGitFiles {
            work.git = try await gitChanges.patches().compactMap { $0?.patch.files }
            // Without commands below, files have git's modes, so the patch need not keep any.
            let lower = image.stageKinds.prefix { $0 != kind }.filter(\.bringsGitFiles).compactMap(\.userStage)
            if lower.isEmpty { for number in work.git.indices { work.git[number].edited = [] } }
        }
        return [stage.built(by: work, on: stage.parent, changes: Self.labelChanges(mounts))]
    }

    private func from(_ stage: Stage) async throws -> [Stage] {
        let reference: String
        switch image.base {
        case .scratch: return [stage.built(by: StapelWork(), on: nil)]
        case .image(let name): reference = files(of: name, neededImages).facts.name
        case .external(let name): reference = name
        }
        let work = StapelWork(emptied: image.mounts.map(\.to))
        guard !settings.isDryRun else { return [stage.built(by: work, on: nil)] }
        let base = try await placed(image.location.description) {
            try await world.image(named: reference, for: platform)
        }
        if let mismatch = settings.platforms[request.image].mismatch(of: base) {
            throw StagingError(place: image.location.description, reason: mismatch)
        }
        let mounts = MountLabels.mounts(own: image.mounts, declared: declared, labels: base.config.config.labels)
        var built = stage.built(by: work, on: index(0), changes: Self.labelChanges(mounts))
        built.selection.base = base.manifestDigest
        return [baseStage(base, named: reference, for: stage), built]
    }

    private func dependencies(_ stage: Stage, at position: ImportPosition) async throws -> [Stage] {
        let imports = imports(at: position)
        var places: [String: Int] = [:]
        let distinct = imports.filter { _, source in
            guard places[source.reference] == nil else { return false }
            places[source.reference] = places.count
            return true
        }
        let work = StapelWork(
            imports: imports.map { item, source in
                ImportedFiles(
                    source: index(places[source.reference] ?? 0), selection: item.selection, to: item.files.to,
                    owner: item.files.owner, group: item.files.group)
            })
        let bases = try await mapBounded(settings.isDryRun ? [] : distinct, atOnce: Self.importsAtOnce) {
            item, source in
            let base = try await placed(item.location.description) {
                try await world.image(named: source.reference, for: platform)
            }
            return baseStage(base, named: source.reference, for: stage)
        }
        let built = stage.built(
            by: work, on: stage.parent, sources: bases.indices.map(index), changes: variables(at: position))
        return bases + [built]
    }

    private func variables(at position: ImportPosition) -> [ConfigChange] {
        let needs = neededImages
        return image.dependencies.filter { $0.position == position }.flatMap { dependency in
            let facts = published(dependency.image, needs).facts
            return dependency.imports.map {
                ConfigChange.environment(name: $0.targetEnv, value: $0.type.value(of: facts, repo: settings.repo))
            }
        }
    }

    private func commands(of stage: UserStage, _ config: ContainerConfig, _ mounts: [StapelMount]) -> StapelCommands? {
        let items = image.commands(of: stage)
        guard !items.isEmpty else { return nil }
        var environment = config.environment
        environment["LANG"] = "C.UTF-8"
        environment["LC_ALL"] = "C.UTF-8"
        environment["WERF_COMMIT_HASH"] = settings.commit.hash
        environment["WERF_COMMIT_TIME_HUMAN"] = settings.commit.humanDate
        environment["WERF_COMMIT_TIME_UNIX"] = String(settings.commit.unixDate)
        if !mappings.isEmpty {
            let sources = mappings.map(\.files.sourceJSON).sortedByBytes
            environment[StapelCommands.gitSourcesVariable] = "[" + sources.joined(separator: ",") + "]"
        }
        // werf leaves it in the images that it builds.
        if environment["SSH_AUTH_SOCK"] == Self.agentSocket { environment["SSH_AUTH_SOCK"] = nil }
        // A mount point inside another one is mounted after it.
        var all = mounts.sorted { $0.to.utf8.lexicographicallyPrecedes($1.to.utf8) }.map {
            settings.mount($0, of: image, for: platform)
        }
        all += image.secrets.map {
            .secret(
                id: $0.id, target: "/run/secrets/" + $0.id, environment: nil, required: true, mode: 0o400, uid: 0,
                gid: 0)
        }
        let isOnClient = all.contains(where: \.isHostPath)
        if !settings.isDryRun, let known = world.sshAgent,
            let agent = settings.defaultAgent.id(of: known, isOnClient: isOnClient)
        {
            all.append(.ssh(agent: agent, target: Self.agentSocket, mode: 0o666, uid: 0, gid: 0))
            environment["SSH_AUTH_SOCK"] = Self.agentSocket
        }
        let needsProxy = LocalProxy.needsHostNetwork(
            environment.entries, given: RunWork.proxies(among: settings.proxies) { _ in false },
            isAllowed: settings.hasNetworkEntitlement)
        return StapelCommands(
            language: image.builder == .shell ? .bash : .ansible, items: items, environment: environment.entries,
            proxies: RunWork.proxies(among: settings.proxies) { environment[$0] != nil }, mounts: all,
            keptMountPoints: mounts.map(\.to), network: image.network == "none" ? .none : .host,
            wantsHostNetwork: image.network == "host" || needsProxy)
    }

    /// The place of the answer's stage with this number.
    private func index(_ number: Int) -> StageIndex {
        StageIndex(image: request.image, number: request.stages.count + number)
    }

    private func baseStage(_ base: BaseImage, named name: String, for stage: Stage) -> Stage {
        Stage(
            title: StageTitle(image: image.name, name: "FROM", text: name, place: stage.title.place), publicity: .base,
            parent: nil, work: .base(base),
            rule: DigestRule(platform: platform.nameInDigests, keyword: "FROM", inputs: []))
    }

    private static func labelChanges(_ mounts: [StapelMount]) -> [ConfigChange] {
        MountLabels.labels(of: mounts).sortedPairs.map { .label(name: $0.key, value: $0.value) }
    }
}
