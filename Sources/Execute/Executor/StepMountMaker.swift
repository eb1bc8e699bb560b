// The mounts of a RUN step: files of contexts and stages, caches, memory, secrets.
import BlobStore
import Digests
import Fetching
import Linux
import Reports
import Sandbox
import Stages
import SystemPackage

/// What a step's mounts need while it runs.
struct StepMountSet {
    var mounts: [StepMount] = []
    var secretEnvironment: [String] = []
    /// Values that must not show in the step's output.
    var secrets: [[UInt8]] = []
    var caches: StepCacheMounts?
    /// What is mounted of them.
    var parts: [CacheMounts.Lease] = []
    var temporaries: [TemporaryDirectories.Lease] = []
    var roots: [RootDirectory] = []
    /// Open while the step runs.
    var files: [Handle] = []
}

struct StepMountMaker {
    let runner: NodeRunner
    let order: StageOrder
    let place: StagePlace
    let report: @Sendable (BuildEvent) -> Void

    func make(_ work: RunWork) async throws -> StepMountSet {
        var set = StepMountSet()
        let requests = try await takeCaches(work.mounts, for: &set)
        for (mount, request) in zip(work.mounts, requests) { try await add(mount, request, to: &set) }
        if let script = work.script, let name = work.scriptName { try add(script: script, name, to: &set) }
        return set
    }

    private func add(
        _ mount: RunMount, _ request: CacheMounts.Request?, to set: inout StepMountSet
    ) async throws {
        switch mount {
        case .tmpfs(let target, let byteCount, let readOnly):
            set.mounts.append(.tmpfs(at: target, sizeLimit: byteCount, readOnly: readOnly))
        case .bind(let source, let path, let target, let writable):
            try await addBind(source, path, target, writable: writable, to: &set)
        case .cache(_, _, _, let target, _, let readOnly, _, _, _):
            guard let request else { return }
            try addCache(request, target, readOnly: readOnly, to: &set)
        case .secret: try addSecret(mount, to: &set)
        case .temporary(let id, let target): try addTemporary(id, at: target, to: &set)
        case .hostPath(let path, let target, _): try addHostPath(path, at: target, to: &set)
        // See `StepAgents`.
        case .ssh: break
        }
    }

    /// A writable bind mount is a throw-away: changes are seen by this step only, as in BuildKit.
    private func addBind(
        _ source: ContentSource, _ path: String, _ target: String, writable: Bool, to set: inout StepMountSet
    ) async throws {
        let relative = PathText.relative(path)
        let root =
            if let key = source.key(of: [relative]), order.mayReuseFiles { try mirror(of: key) } else {
                try await runner.root(of: source, patterns: [relative], order, place, for: place.users, report: report)
            }
        set.roots.append(root)
        var opened = try root.openFile(path)
        if writable, opened.isDirectory {
            opened = try overlay(root, path)
        } else if writable {
            opened = try copy(of: try await plain(root, source, relative), path)
        }
        set.files.append(opened.handle)
        set.mounts.append(.bind(opened.handle.descriptor, at: target, readOnly: !writable))
    }

    /// Other steps read the same directory, so nothing may write to it.
    private func mirror(of key: ContextKey) throws -> RootDirectory {
        let (files, hold) = try ContextMirrors(runner.store).open(
            runner.inputs.snapshot(of: order.stage, key), group: [runner.scope.buildClass] + key.encoded,
            scratch: place.unusedPath("context"))
        place.hold(hold)
        return try RootDirectory(path: files.string)
    }

    /// Files with the owners that they have on disk: copies are made of those.
    private func plain(_ root: RootDirectory, _ source: ContentSource, _ path: String) async throws -> RootDirectory {
        guard place.users != nil, case .stage = source else { return root }
        return try await runner.root(of: source, patterns: [path], order, place, report: report)
    }

    /// An overlay over the source takes what the step writes.
    private func overlay(_ root: RootDirectory, _ path: String) throws -> RootDirectory.OpenedFile {
        let below = try root.hostPath(of: path)
        let folders = try (place.makeFolder("upper"), place.makeFolder("work"), place.makeFolder("bind"))
        // It is what the step sees of the mounted folder itself.
        try HostFolder.setMode(folders.0, 0o755)
        let writable = Overlay.Writable(upper: folders.0.string, work: folders.1.string)
        try Overlay(lower: [below], writable: writable, users: place.users).mount(at: folders.2.string)
        place.unmountAtEnd(folders.2)
        return try RootDirectory(path: folders.2.string).openFile("/")
    }

    /// A file has no overlay: the step writes to a copy.
    private func copy(of root: RootDirectory, _ path: String) throws -> RootDirectory.OpenedFile {
        let folder = try place.makeFolder("bind")
        var source = CopySource(root: root, origin: .image, patterns: [path])
        source.hasWildcards = false
        let target = try RootDirectory(path: folder.string)
        try FileCopier.copy(CopyRequest(sources: [source], destination: "/file"), into: target) {
            try Task.checkCancellation()
        }
        return try target.openFile("/file")
    }

    /// What each mount asks for, nil for one that is no cache.
    private func takeCaches(
        _ mounts: [RunMount], for set: inout StepMountSet
    ) async throws -> [CacheMounts.Request?] {
        var requests: [CacheMounts.Request?] = []
        for mount in mounts { requests.append(try await cacheRequest(mount)) }
        var caches = StepCacheMounts(
            runner.hostCaches, for: order, buildClass: runner.scope.buildClass, remote: runner.remoteMounts)
        for case let (mount, request?) in zip(mounts, requests) { caches.add(mount, as: request) }
        try await caches.take(report: report)
        set.caches = caches
        return requests
    }

    private func addCache(
        _ request: CacheMounts.Request, _ target: String, readOnly: Bool, to set: inout StepMountSet
    ) throws {
        guard let lease = set.caches?.lease(of: request) else { return }
        let own = try runner.hostCaches.copies.mounts().take(request, from: lease)
        set.mounts.append(.bind(own.descriptor, at: target, readOnly: readOnly))
        set.parts.append(own)
    }

    /// Nil for a mount that is no cache.
    private func cacheRequest(_ mount: RunMount) async throws -> CacheMounts.Request? {
        guard case .cache(_, let from, let source, _, let sharing, _, let mode, let uid, let gid) = mount,
            let id = mount.cacheID
        else { return nil }
        let kind: CacheMounts.Sharing =
            switch sharing {
            case .shared: .shared
            case .private: .private
            case .locked: .locked
            }
        var request = CacheMounts.Request(
            id: id, sharing: kind, owner: FileOwner(uid: uid ?? 0, gid: gid ?? 0), mode: mode ?? 0o755,
            source: source == "/" ? "" : String(source.dropFirst()))
        if let from { try await seed(&request, from, source) }
        // A build of one class leaves nothing for those of another. No class has a line break in its name.
        let buildClass = runner.scope.buildClass
        if !buildClass.isEmpty { request.id = "class \(buildClass)\n" + request.id }
        return request
    }

    /// A cache `from` a stage or a context begins with that one's directory; another content of it is another cache.
    private func seed(_ request: inout CacheMounts.Request, _ from: ContentSource, _ source: String) async throws {
        let patterns = [PathText.relative(source)]
        let names: [String]
        if let key = from.key(of: patterns) {
            names = [try runner.inputs.contextName(of: order.stage, key)]
        } else if case .stage(let index) = from, let content = order.sources[index] {
            names = try await runner.fetcher.layers(of: content, report: report).diffIDs.map(\.description)
        } else {
            return
        }
        request.id = ([request.id, source] + names).joined(separator: "\n")
        request.source = ""
        request.seed = try await runner.root(of: from, patterns: patterns, order, place, report: report).directory(
            source)
    }

    private func addSecret(_ mount: RunMount, to set: inout StepMountSet) throws {
        guard case .secret(let id, let target, let variable, let required, let mode, let uid, let gid) = mount else {
            return
        }
        guard let bytes = try runner.inputs.secret(id, of: order.stage) else {
            guard required else { return }
            throw BuildingError(
                "the secret \"\(id)\" is required, but is not defined in the image's `secrets` in werf.yaml")
        }
        set.secrets.append(bytes)
        if let target {
            set.mounts.append(.secret(bytes, at: target, mode: mode, owner: FileOwner(uid: uid, gid: gid)))
        }
        if let variable { set.secretEnvironment.append(variable + "=" + String(decoding: bytes, as: UTF8.self)) }
    }

    /// A script with its own interpreter line stands in a folder of its own, as in BuildKit.
    private func add(script: [UInt8], _ name: String, to set: inout StepMountSet) throws {
        // It is written on this host, and orders need not come from a Dockerfile.
        guard RunWork.isScriptName(name) else {
            throw BuildingError("the name of its heredoc script is not a valid file name")
        }
        let root = try place.makeScript(script, name: name)
        set.roots.append(root)
        let opened = try root.openFile("/").handle
        set.files.append(opened)
        set.mounts.append(.bind(opened.descriptor, at: "/dev/pipes", readOnly: true))
    }
}
