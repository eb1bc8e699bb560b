// Answers requests for the tags of a repo, the catalog, and the referrers of a manifest.
import Digests
import HTTPMessages
import HTTPTypes
import Images

/// `ListHandler` serves lists in pages, merging this node's entries with those of its peers and upstreams. It limits how
/// many requests ask other hosts at once.
struct ListHandler: Sendable {
    let gate: RegistryGate
    let contents: any RegistryContents
    let missing: (any MissingContents)?
    let listers: CallerLimits
    let silent: SilentSources
    let timeMax: Duration
    let counterBook: CounterBook
    let log: @Sendable (String) -> Void

    func tags(_ repo: RepoName, _ request: RegistryRequest) async throws -> ServedResponse {
        try await gate.require(.pull, repo, request)
        let page = try Page(request.query)
        let permit = try permitForList(request)
        defer { withExtendedLifetime(permit) {} }
        let upstream = await upstreamTags(of: repo, page)
        let withRemembered = missing == nil ? isPeerAsking(request) : upstream.failure != nil
        let local = try gate.localImages(for: request)?.tags(of: repo) ?? []
        let names = try tags(of: repo, local, upstream.tags, withRemembered: withRemembered).map { page.window(of: $0) }
        let answer = try await merged(.tags(repo, withRemembered: withRemembered)) { last, count in
            names.map { ListPage($0, after: last, count: count) }
        }.answer(page)
        guard answer.isKnown else {
            if let failure = upstream.failure { throw failure }
            throw RegistryRefusal(.nameUnknown, "repo \(repo) not found")
        }
        let fields = upstream.failure == nil ? [:] : staleFields()
        return try document(answer, page, .tags(repo, withRemembered: false), fields) {
            try TagsDocument(name: repo.text, tags: $0.map(\.name)).json
        }
    }

    /// Returns nil if this node has no such repo.
    private func tags(of repo: RepoName, _ local: [String], _ upstream: [String]?, withRemembered: Bool) throws
        -> [String]?
    {
        let pushed = try contents.tags(of: repo)
        let own = local.isEmpty ? pushed : Set(local).union(pushed ?? []).sorted()
        let others = try upstream ?? (withRemembered ? contents.rememberedTags(of: repo) : [])
        guard own != nil || upstream != nil || !others.isEmpty else { return nil }
        guard let own, !own.isEmpty else { return others }
        return others.isEmpty ? own : Set(own).union(others).sorted()
    }

    /// Only the upstream knows the current tags. If it cannot be reached, the cached ones are listed.
    private func upstreamTags(of repo: RepoName, _ page: Page) async -> (tags: [String]?, failure: MissingFailure?) {
        guard let missing else { return (nil, nil) }
        do {
            return (try await missing.upstreamTags(of: repo, isNewList: page.last == nil), nil)
        } catch { return (nil, MissingFailure("\(error)")) }
    }

    private func isPeerAsking(_ request: RegistryRequest) -> Bool {
        request.query[RegistryList.rememberedName] == RegistryList.rememberedValue
    }

    /// Lists only the repos that the caller may pull.
    func catalog(_ request: RegistryRequest) async throws -> ServedResponse {
        try await gate.require(.pull, nil, request)
        let page = try Page(request.query)
        let permit = try permitForList(request)
        defer { withExtendedLifetime(permit) {} }
        let asker = request.asker
        let local = try gate.localImages(for: request)?.repos() ?? []
        let answer = try await merged(.catalog) { last, count in
            let repos = Set(try contents.repos(after: last, count: count + 1)).union(local)
            return ListPage(repos.map(\.text).sorted(), after: last, count: count)
        }.answer(page) { name in
            guard let repo = RepoName(name) else { return false }
            return await gate.rights.may(.pull, repo, asker) == .allowed
        }
        return try document(answer, page, .catalog) { try CatalogDocument(repositories: $0.map(\.name)).json }
    }

    /// The list is empty if the manifest has no referrers or does not exist. The repo's upstream is asked too, since a
    /// referrer stays where it was pushed.
    func referrers(
        of subject: BlobDigest, _ repo: RepoName, _ request: RegistryRequest
    ) async throws -> ServedResponse {
        try await gate.require(.pull, repo, request)
        let page = try Page(request.query)
        let permit = try permitForList(request)
        defer { withExtendedLifetime(permit) {} }
        let filter = request.query["artifactType"]
        let list = RegistryList.referrers(subject, repo)
        let upstream = try missing?.upstreamReferrers(of: subject, in: repo, isNewList: page.last == nil)
        let answer = try await merged(list, upstream) { last, count in
            let names = try contents.referrers(of: subject, in: repo).map(\.description)
            return try await described(ListPage.rest(of: names, after: last), of: repo, count: count)
        }.answer(page)
        var fields = upstream.map { answer.leftOut.contains($0.source) } == true ? staleFields() : [:]
        if filter != nil { fields[.ociFilters] = "artifactType" }
        return try document(answer, page, list, fields, type: MediaType.ociIndex.name, artifactType: filter) {
            entries in
            let referrers = entries.compactMap(\.referrer).filter { filter == nil || $0.artifactType == filter }
            return try ReferrersDocument(manifests: referrers).json
        }
    }

    /// Describes the first `count` of the manifests that exist, or fewer if they fill a response.
    private func described(_ names: ArraySlice<String>, of repo: RepoName, count: Int) async throws -> ListPage {
        var found = ListPage([], hasMore: false)
        var byteCount = 0
        for digest in names.lazy.compactMap({ BlobDigest($0) }) {
            guard found.entries.count < count, byteCount < RegistryList.referrersBytesMax else {
                found.hasMore = true
                break
            }
            guard let manifest = try await contents.manifest(.digest(digest), of: repo) else { continue }
            let entry = try ListEntry(manifest.referrer)
            byteCount += entry.byteCount
            found.entries.append(entry)
        }
        return found
    }

    // MARK: All lists

    /// Returns nil if this registry asks no other host.
    private func permitForList(_ request: RegistryRequest) throws -> CallerLimits.Permit? {
        guard missing != nil else { return nil }
        guard let permit = listers.enter(request.served.caller) else {
            counterBook.change { $0.refusedByLimits += 1 }
            throw RegistryRefusal(.tooManyRequests, "too many concurrent list requests", fields: [.retryAfter: "1"])
        }
        return permit
    }

    /// Returns the headers of a response that lacks the upstream's current entries.
    private func staleFields() -> HTTPFields {
        counterBook.change { $0.staleAnswers += 1 }
        return [.warning: ManifestHandler.staleWarning]
    }

    private func merged(
        _ list: RegistryList, _ upstream: ListSource? = nil,
        own: @escaping @Sendable (_ last: String?, _ count: Int) async throws -> ListPage?
    ) -> MergedList {
        MergedList(
            list: list, own: own, others: (missing?.listSources ?? []) + (upstream.map { [$0] } ?? []),
            silent: silent, timeMax: timeMax, log: log)
    }

    private func document(
        _ answer: MergedList.Answer, _ page: Page, _ list: RegistryList, _ fields: HTTPFields = [:],
        type: String = ServedResponse.jsonType, artifactType: String? = nil,
        _ json: ([ListEntry]) throws -> [UInt8]
    ) throws -> ServedResponse {
        var fields = fields
        if answer.hasMore, let last = answer.entries.last {
            fields[.link] = list.link(page, last: last.name, artifactType: artifactType)
        }
        return .document(try json(answer.entries), type: type, fields: fields)
    }
}
