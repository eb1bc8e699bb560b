// Finds the referrers of the images that a plan deletes. It runs first: a registry may not list those of a deleted image.
import Digests
import Images
import Registry
import Tasks

struct ReferrerReader: Sendable {
    let client: RegistryClient
    let concurrency: Int

    /// - Parameter marked: the manifests that other runs have marked. One that was killed may have left their referrers.
    func graph(of repository: RepositoryName, _ plan: CleanupPlan, marked: Set<BlobDigest>) async throws
        -> ReferrerGraph
    {
        let repo = plan.inventory[repository]
        var tagged: [BlobDigest: [BlobDigest]] = [:]
        for (tag, manifest) in repo.tags {
            guard let subject = ReferrerGraph.subject(of: tag, in: repo) else { continue }
            tagged[subject, default: []].append(manifest.digest)
        }
        let planned = plan.deletedImages(of: repository)
        let untagged = repo.tags.isEmpty ? [] : marked.subtracting(repo.tags.values.map(\.digest))
        guard let sample = planned.first ?? untagged.first else {
            return ReferrerGraph(repository: repository, images: [])
        }
        let hasAPI = try await client.referrersByAPI(of: sample, in: repository) != nil
        let gone = try await missing(untagged.filter { hasAPI || tagged[$0] != nil }, in: repository)
        var graph = ReferrerGraph(repository: repository, images: Set(planned + gone))
        var level = Array(graph.images)
        for _ in 0..<Referrer.depthMax {
            let found = try await mapBounded(level, atOnce: concurrency) { [tagged] subject in
                let byTag = tagged[subject] ?? []
                let listed = hasAPI ? try await client.referrersByAPI(of: subject, in: repository) ?? [] : []
                let claimed = byTag.flatMap { repo.indexes[$0] ?? [] } + listed.compactMap { BlobDigest($0.digest) }
                return byTag + (try await referring(Set(claimed), to: subject, in: repository))
            }
            let next = Set(found.joined()).subtracting(graph.subjects.keys)
            for (subject, referrers) in zip(level, found) {
                for referrer in referrers { graph.subjects[referrer, default: []].insert(subject) }
            }
            level = Array(next)
        }
        return graph
    }

    /// Any client can write a fallback index, so only a manifest's own `subject` counts.
    private func referring(_ claimed: Set<BlobDigest>, to subject: BlobDigest, in repository: RepositoryName)
        async throws
        -> [BlobDigest]
    {
        var referrers: [BlobDigest] = []
        for digest in claimed {
            do {
                let bytes = try await client.manifest(.digest(digest), of: repository).bytes
                if ManifestLinks(bytes)?.subject == subject { referrers.append(digest) }
            } catch let error as RegistryError where error.isNotFound || error.isBroken { continue }
        }
        return referrers
    }

    private func missing(_ digests: Set<BlobDigest>, in repository: RepositoryName) async throws -> [BlobDigest] {
        try await mapBounded(Array(digests), atOnce: concurrency) { digest -> BlobDigest? in
            do {
                _ = try await client.manifestDigest(.digest(digest), of: repository)
                return nil
            } catch let error as RegistryError where error.isNotFound { return digest }
        }.compactMap(\.self)
    }
}
