// The registry of a node: it answers requests of the OCI distribution-spec 1.1 from the node's store.
import BlobStore
package import HTTPMessages
import HTTPTypes

/// `RegistryService` routes each request to its handler, limits concurrent requests, and turns every error into a response.
package struct RegistryService: HTTPService {
    private let gate: RegistryGate
    private let lists: ListHandler
    private let manifests: ManifestHandler
    let blobs: BlobHandler
    private let pushes: UploadHandler
    private let callers: CallerLimits
    private let counterBook = CounterBook()
    private let upstreams: Set<String>
    private let isOwn: @Sendable (String) -> Bool
    private let threads: any TaskExecutor
    private let log: @Sendable (String) -> Void
    private let refused: @Sendable (RegistryFault, Caller, String) -> Void

    /// `upstreams`: registries that this node is a mirror of; a client that says which one it means (`?ns=docker.io`, as
    /// containerd does) gets the repo with that name before its path. `isOwn`: whether a client may mean this registry by
    /// a name. `threads`: for work that waits for the disk. `log` hears of what is wrong with the node, `refused` of what
    /// callers do wrong. `projects` and `loginHint`: as for `RegistryGate`.
    package init(
        contents: any RegistryContents, projects: ProjectImages? = nil, missing: (any MissingContents)? = nil,
        rights: any RegistryRights, loginHint: String? = nil,
        limits: RegistryLimits = RegistryLimits(), upstreams: Set<String> = [],
        isOwn: @escaping @Sendable (String) -> Bool = { _ in false }, threads: any TaskExecutor,
        now: @escaping @Sendable () -> ContinuousClock.Instant = { .now },
        log: @escaping @Sendable (String) -> Void = { _ in },
        refused: @escaping @Sendable (RegistryFault, Caller, _ words: String) -> Void = { _, _, _ in }
    ) {
        self.threads = threads
        self.upstreams = upstreams
        self.isOwn = isOwn
        self.log = log
        self.refused = refused
        callers = CallerLimits(limits.requestsMax, perAddress: limits.requestsPerAddressMax)
        let parts = PullThrough(contents: contents, missing: missing, counters: counterBook)
        gate = RegistryGate(rights: rights, projects: projects, loginHint: loginHint, counterBook: counterBook)
        lists = ListHandler(
            gate: gate, contents: contents, missing: missing,
            listers: CallerLimits(limits.listsMax, perAddress: limits.listsPerAddressMax),
            silent: SilentSources(rest: limits.listRest), timeMax: limits.listTimeMax, counterBook: counterBook,
            log: log)
        manifests = ManifestHandler(gate: gate, contents: contents, parts: parts, counterBook: counterBook)
        blobs = BlobHandler(gate: gate, contents: contents, parts: parts, log: log)
        pushes = UploadHandler(
            gate: gate, contents: contents, uploads: UploadTable(limits), bytesMax: limits.uploadBytesMax,
            counterBook: counterBook, now: now)
    }

    package var counters: RegistryCounters { counterBook.snapshot }

    /// Drops abandoned uploads. Each new upload does that too, and a node calls this periodically.
    package func dropIdleUploads() { pushes.uploads.dropIdle(now: pushes.now()) }

    package func answer(_ request: ServedRequest) async -> ServedResponse {
        await withTaskExecutorPreference(threads) { await counted(request) }
    }

    private func counted(_ request: ServedRequest) async -> ServedResponse {
        let route = Result { try RegistryRoute.read(request.path) }
        var response: ServedResponse
        if let permit = callers.enter(request.caller) {
            response = held(await answer(request, route), permit)
        } else {
            counterBook.change { $0.refusedByLimits += 1 }
            response = refuse(
                request, RegistryRefusal(.tooManyRequests, "too many concurrent requests", fields: [.retryAfter: "1"]))
        }
        response.head.headerFields[.apiVersion] = "registry/2.0"
        counterBook.count((try? route.get())?.kind ?? .unknown, status: response.head.status.code)
        if request.head.method == .head { return response.withoutBody }
        if let count = response.bodyByteCount { counterBook.change { $0.sentByteCount += count } }
        return response
    }

    private func answer(
        _ request: ServedRequest, _ route: Result<RegistryRoute, any Error>
    ) async -> ServedResponse {
        do {
            let query = try RequestQuery(request.head.path ?? "")
            var route = try route.get()
            if let name = query["ns"], upstreams.contains(name) || !isOwn(name) {
                route = try route.mirrored(from: name, among: upstreams)
            }
            return try await answer(RegistryRequest(request, route: route, query: query))
        } catch { return refuse(request, refusal(error)) }
    }

    private func answer(_ request: RegistryRequest) async throws -> ServedResponse {
        switch (request.route, request.method) {
        case (.token, .get): return try await gate.token(request)
        case (.base, .get), (.base, .head): return try await gate.base(request)
        case (.catalog, .get): return try await lists.catalog(request)
        case (.tags(let repo), .get): return try await lists.tags(repo, request)
        case (.referrers(let repo, let subject), .get): return try await lists.referrers(of: subject, repo, request)
        case (.manifest(let repo, let reference), .get), (.manifest(let repo, let reference), .head):
            return try await manifests.manifest(reference, repo, request)
        case (.manifest(let repo, let reference), .put):
            return try await manifests.putManifest(reference, repo, request)
        case (.manifest(let repo, let reference), .delete):
            return try await manifests.deleteManifest(reference, repo, request)
        case (.blob(let repo, let digest), .get), (.blob(let repo, let digest), .head):
            return try await blobs.blob(digest, repo, request)
        case (.blob(let repo, let digest), .delete): return try await blobs.deleteBlob(digest, repo, request)
        case (.uploads(let repo), .post): return try await pushes.beginUpload(repo, request)
        case (.upload(let repo, let id), .get): return try await pushes.uploadStatus(id, repo, request)
        case (.upload(let repo, let id), .patch): return try await pushes.appendToUpload(id, repo, request)
        case (.upload(let repo, let id), .put): return try await pushes.finishUpload(id, repo, request)
        case (.upload(let repo, let id), .delete): return try await pushes.cancelUpload(id, repo, request)
        default: throw RegistryRefusal(.unsupported, "method not allowed for this path")
        }
    }

    /// The permit lives until the body was sent.
    private func held(_ response: ServedResponse, _ permit: CallerLimits.Permit) -> ServedResponse {
        var copy = response
        switch response.body {
        case .none, .bytes: break
        case .file(let part):
            copy.body = .file(
                FilePart(descriptor: part.descriptor, offset: part.offset, count: part.count) {
                    withExtendedLifetime((part, permit)) {}
                })
        case .stream(let length, let make):
            let threads = threads
            copy.body = .stream(length: length) { body in
                try await withTaskExecutorPreference(threads) { try await make(body) }
                withExtendedLifetime(permit) {}
            }
        }
        return copy
    }

    // MARK: Errors

    /// Bytes of a path in the log.
    private static let shownBytesMax = 200

    private func refuse(_ request: ServedRequest, _ refusal: RegistryRefusal) -> ServedResponse {
        // Clients begin without credentials, and learn from the answer which ones to show.
        let isBeginning = refusal.code == .unauthorized && request.head.headerFields[.authorization] == nil
        if let fault = refusal.fault, !isBeginning {
            let path = request.path.prefix(Self.shownBytesMax)
            refused(fault, request.caller, "\(request.head.method) \(path): \(refusal.message)")
        }
        return .refused(refusal)
    }

    private func refusal(_ error: any Error) -> RegistryRefusal {
        switch error {
        case let refusal as RegistryRefusal: return refusal
        case let error as StoreError where error.isDiskFull:
            log("\(error)")
            return RegistryRefusal(.diskFull, "no space left on this node's disk; the request's data was discarded")
        case is MissingFailure, is CancellationError:
            return RegistryRefusal(.unavailable, "temporarily unavailable: \(error)")
        default:
            log("\(error)")
            return RegistryRefusal(.unknown, "internal error; see the node's log")
        }
    }
}

extension RegistryRoute {
    fileprivate var kind: RegistryCounters.Kind {
        switch self {
        case .base: .base
        case .token: .token
        case .catalog: .catalog
        case .tags: .tags
        case .manifest: .manifest
        case .blob: .blob
        case .uploads, .upload: .upload
        case .referrers: .referrers
        }
    }
}
