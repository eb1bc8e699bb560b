// Mounts of RUN: what is mounted where.
import Dockerfiles
import Images
import Projects
import Stages

extension DockerfileLowering {
    /// Nil for a mount that the step goes without.
    ///
    /// - Parameter sshNumber: how many SSH mounts come before it.
    func mount(
        _ mount: Dockerfiles.RunMount, _ located: LocatedInstruction, _ walk: Walk, _ sources: inout [StageIndex],
        sshNumber: Int
    ) throws -> Stages.RunMount? {
        let place = located.location.description
        let target = walk.scope.absolute(mount.target)
        switch mount.kind {
        case .ssh:
            let target = mount.target.isEmpty ? "/run/buildkit/ssh_agent.\(sshNumber)" : target
            try check(target, place)
            return ssh(mount, target)
        case .tmpfs:
            try check(target, place)
            let byteCount = mount.sizeLimit > 0 ? mount.sizeLimit : nil
            return .tmpfs(target: target, byteCount: byteCount, readOnly: mount.isReadOnly)
        case .secret: return try secret(mount, mount.target.isEmpty ? nil : target, place)
        case .bind:
            try check(target, place)
            return .bind(
                from: content(of: mount, located.location, &sources),
                source: PathText.absolute(mount.source, from: "/"), target: target, writable: !mount.isReadOnly)
        case .cache:
            try check(target, place)
            return .cache(
                id: builtIns.cachePrefix + (mount.id.isEmpty ? Self.cacheID(mount.target) : mount.id),
                from: mount.from.isEmpty ? nil : content(of: mount, located.location, &sources),
                source: PathText.absolute(mount.source, from: "/"), target: target, sharing: sharing(mount),
                readOnly: mount.isReadOnly, mode: mount.mode, uid: mount.uid, gid: mount.gid)
        }
    }

    /// BuildKit's default is 0600 for root. Here that holds once an owner is written; without one, every user may connect.
    private func ssh(_ mount: Dockerfiles.RunMount, _ target: String) -> Stages.RunMount? {
        let id = mount.id.isEmpty ? SSHSource.defaultID : mount.id
        let agent =
            recipe.assumesCredentials ? id : recipe.image.sshSources.first { $0.id == id }.flatMap(recipe.sshAgent)
        guard agent != nil || mount.isRequired else { return nil }
        return .ssh(
            agent: agent ?? Stages.RunMount.missingSSHAgent, target: target,
            mode: mount.mode ?? (mount.uid == nil && mount.gid == nil ? 0o666 : 0o600), uid: mount.uid ?? 0,
            gid: mount.gid ?? 0)
    }

    /// Without a target a mount covers the working directory.
    private func check(_ target: String, _ place: String) throws(StagingError) {
        guard target != "/" else {
            throw StagingError(place: place, reason: "a mount needs a target other than \"/\"")
        }
    }

    /// A cache is called by its target as it was written, cleaned: a relative one means the same cache everywhere.
    private static func cacheID(_ target: String) -> String {
        target.hasPrefix("/") ? PathText.absolute(target, from: "/") : PathText.relative(target)
    }

    private func sharing(_ mount: Dockerfiles.RunMount) -> CacheMountSharing {
        switch mount.sharing {
        case nil, .shared: .shared
        case .exclusive: .private
        case .locked: .locked
        }
    }

    /// The id is `source`, `id` or the last element of the target; a required one must be among werf.yaml's.
    private func secret(
        _ mount: Dockerfiles.RunMount, _ target: String?, _ place: String
    ) throws(StagingError) -> Stages.RunMount {
        let id = mount.secretID(target: target ?? "")
        guard !id.isEmpty else {
            throw StagingError(place: place, reason: "a secret mount needs an id or a target")
        }
        guard !mount.isRequired || recipe.hasSecret(id) else {
            let cure =
                recipe.image.docker == nil
                ? "is not defined in `secrets` of werf.yaml" : "was not given: pass --secret id=\(id),src=FILE"
            throw StagingError(place: place, reason: "RUN requires the secret \"\(id)\", which \(cure)")
        }
        let isFile = target != nil || mount.environmentVariable == nil
        let path = isFile ? target ?? "/run/secrets/" + lastElement(id) : nil
        // Releases before scopes cached an optional secret's step under one key with and without it. Neither has that key.
        let isGiven = recipe.hasSecret(id)
        return .secret(
            id: isGiven ? id : id + Stages.RunMount.absentSecretSuffix, target: path,
            environment: mount.environmentVariable, required: isGiven,
            mode: mount.mode ?? 0o400, uid: mount.uid ?? 0, gid: mount.gid ?? 0)
    }

    /// The files behind `from=`.
    private func content(
        of mount: Dockerfiles.RunMount, _ location: SourceLocation, _ sources: inout [StageIndex]
    ) -> ContentSource {
        mount.from.isEmpty ? recipe.context : source(.mount(mount.from, location), &sources)
    }

    /// The stage, image or named context that `use` names.
    func source(_ use: SourceUse, _ sources: inout [StageIndex]) -> ContentSource {
        if let name = references.directory(use) { return .directory(name) }
        var stage: StageIndex?
        switch references.source(use) {
        case .scratch: break
        case .stage(let index): stage = finished[index]?.last
        case .image(let name): stage = baseStages[name]
        }
        guard let stage else { return .scratch }
        sources.append(stage)
        return .stage(stage)
    }
}

extension Dockerfiles.RunMount {
    func secretID(target: String) -> String {
        let named = source.isEmpty ? id : source
        return named.isEmpty ? lastElement(target) : named
    }
}

private func lastElement(_ path: String) -> String { String(path.split(separator: "/").last ?? "") }
