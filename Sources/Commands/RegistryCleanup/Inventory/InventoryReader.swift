// Reads an inventory from registries, and throws rather than leave anything out.
import Digests
import Images
import Publishing
package import Registry
import RemoteCaching
import Solver
import Tasks

package struct InventoryReader: Sendable {
    package let client: RegistryClient
    package let repos: CleanupRepos
    /// Requests at once.
    package let concurrency: Int

    /// How often a listed tag without a manifest is read, a second apart: a registry removes the two one after the other.
    private static let attemptsMax = 4

    package init(client: RegistryClient, repos: CleanupRepos, concurrency: Int) {
        self.client = client
        self.repos = repos
        self.concurrency = max(1, concurrency)
    }

    /// - Parameter earlier: its tags that never move are not read again.
    package func read(reusing earlier: Inventory? = nil) async throws -> Inventory {
        var listings: [(RepositoryName, Set<String>)] = []
        for repository in repos.all {
            // Those of running cleanups and of remote caches come and go, and share no manifest.
            let tags = try await client.tagsOrNone(of: repository)
            listings.append((repository, Set(tags.filter { CleanupTag($0) == nil && !RemoteCacheTag.matches($0) })))
        }
        var inventory = Inventory(repos)
        for (repository, tags) in listings {
            if let earlier {
                try await requireGone(earlier[repository].tags.keys.filter { !tags.contains($0) }, repository)
            }
            inventory[repository] = try await read(repository, tags, earlier?[repository] ?? RepoInventory())
        }
        try await readCustomTagsWithoutStage(&inventory)
        return inventory
    }

    /// A registry that cuts a listing short without saying so drops the last tags, the `meta-` tags among them. A run's
    /// marks sort first, so they push out a tag that its first listing had.
    private func requireGone(_ unlisted: [String], _ repository: RepositoryName) async throws {
        _ = try await mapBounded(unlisted.sorted(), atOnce: concurrency) { tag in
            guard try await client.digest(at: tag, of: repository) != nil else { return }
            throw CleanupError(
                "the listing of \(repository) is incomplete: it lacks the tag \(tag), which exists. Correct the "
                    + "pagination of the registry or its proxy")
        }
    }

    /// Adds the indexes that are in use by digest and have no tag.
    package func resolve(_ inUse: ImagesInUse, in inventory: inout Inventory) async throws {
        for repository in repos.all {
            var contents = inventory[repository]
            try await readIndexes(Array(inUse[repository].digests.keys), of: repository, into: &contents)
            inventory[repository] = contents
        }
    }

    private func read(_ repository: RepositoryName, _ listed: Set<String>, _ earlier: RepoInventory) async throws
        -> RepoInventory
    {
        var contents = RepoInventory()
        contents.indexes = earlier.indexes
        contents.tags = earlier.tags.filter {
            listed.contains($0.key) && !Self.mayMove($0.value.kind) && !earlier.dangling.contains($0.key)
        }
        var listed = listed
        var nested = [BlobDigest]()
        var unread = listed.filter { contents.tags[$0] == nil }.sorted()
        for attempt in 1...Self.attemptsMax {
            let results = try await mapBounded(unread, atOnce: concurrency) { [listed] tag in
                try await read(tag, of: repository, isRejected: listed.contains(tag + TagListing.rejectedSuffix))
            }
            for case (let tag, let result?) in zip(unread, results) {
                contents.tags[tag] = result.manifest
                contents.indexes[result.manifest.digest] = result.entries
                nested += result.nested
            }
            unread.removeAll { contents.tags[$0] != nil }
            if unread.allSatisfy({ earlier.dangling.contains($0) || listed.contains($0 + TagListing.rejectedSuffix) }) {
                break
            }
            if attempt > 1 { try await Task.sleep(for: .seconds(1)) }
            listed = Set(try await client.tagsOrNone(of: repository))
            unread.removeAll { !listed.contains($0) }
        }
        for tag in unread { contents.addDangling(tag) }
        try await readIndexes(nested, of: repository, into: &contents)
        return contents
    }

    /// werf pushes an index again in each build, with other bytes.
    private static func mayMove(_ kind: TagKind) -> Bool {
        switch kind {
        case .index, .customTagMarker, .importMetadata, .other: true
        case .stage, .rejectedMarker, .imageMetadata, .managedImage: false
        }
    }

    private struct TagContents {
        let manifest: TaggedManifest
        /// Nil unless it is an index.
        var entries: [BlobDigest]?
        /// The entries that may be indexes.
        var nested: [BlobDigest] = []
    }

    /// Nil when the tag has no manifest. Even a marker's digest counts: two that were written in one millisecond share it.
    private func read(_ tag: String, of repository: RepositoryName, isRejected: Bool) async throws
        -> TagContents?
    {
        let kind = TagKind(tag)
        let fetched: FetchedManifest
        do {
            switch kind {
            case .rejectedMarker, .imageMetadata, .managedImage:
                let digest = try await client.manifestDigest(.tag(tag), of: repository)
                return TagContents(manifest: TaggedManifest(tag: tag, digest: digest))
            default: fetched = try await client.manifest(.tag(tag), of: repository)
            }
        } catch let error as RegistryError where error.isNotFound || (isRejected && error.isBroken) {
            return nil
        }
        let bare = TaggedManifest(tag: tag, digest: fetched.digest)
        do {
            switch try fetched.decoded() {
            case .index(let index):
                let nested = index.manifests.filter(\.mediaType.isIndex)
                return TagContents(manifest: bare, entries: index.manifests.map(\.digest), nested: nested.map(\.digest))
            case .image where kind == .other: return TagContents(manifest: bare)
            case .image(let image):
                return TagContents(manifest: try await withConfig(tag, fetched.digest, image, repository))
            }
        } catch  where Self.isUnreadable(error) {
            if isRejected { return TagContents(manifest: bare) }
            // Only a stage needs more than the manifests that it lists.
            guard !kind.isStageOrIndex, let links = ManifestLinks(fetched.bytes) else {
                throw CleanupError(unreadable: tag, of: repository, "\(error)")
            }
            return TagContents(manifest: bare, entries: links.entries, nested: links.entries ?? [])
        }
    }

    private func withConfig(_ tag: String, _ digest: BlobDigest, _ image: Manifest, _ repository: RepositoryName)
        async throws -> TaggedManifest
    {
        let bytes = try await client.document(image.config, of: repository)
        let config = try ImageConfig(bytes)
        var manifest = TaggedManifest(
            tag: tag, digest: digest, imageID: image.config.digest,
            created: Timestamp.nanoseconds(config.created).map { $0 / 1_000_000 }, labels: config.config.labels)
        manifest.parentImageID = ConfigLinks.parent(bytes)
        return manifest
    }

    private func readIndexes(_ digests: [BlobDigest], of repository: RepositoryName, into contents: inout RepoInventory)
        async throws
    {
        var known = Set(contents.tags.values.map(\.digest)).union(contents.indexes.keys)
        var unread = digests
        while let digest = unread.popLast() {
            guard known.insert(digest).inserted else { continue }
            do {
                let fetched = try await client.manifest(.digest(digest), of: repository)
                guard fetched.mediaType?.isManifest != true, case .index(let index) = try fetched.decoded() else {
                    continue
                }
                contents.indexes[digest] = index.manifests.map(\.digest)
                unread += index.manifests.filter(\.mediaType.isIndex).map(\.digest)
            } catch let error as RegistryError where error.isNotFound { continue }
        }
    }

    /// The image ID tells a stage's image in another manifest from one that a user pushed over the tag.
    private func readCustomTagsWithoutStage(_ inventory: inout Inventory) async throws {
        let customTags = inventory.customTags.keys
        for repository in [repos.primary, repos.final].compactMap(\.self) {
            var contents = inventory[repository]
            let stages = Set(contents.tags.values.filter(\.kind.isStageOrIndex).map(\.digest))
            for tag in customTags {
                guard let held = contents.tags[tag], held.kind == .other, !stages.contains(held.digest) else {
                    continue
                }
                do {
                    guard
                        case .image(let image) = try await client.manifest(.digest(held.digest), of: repository)
                            .decoded()
                    else { continue }
                    contents.tags[tag] = try await withConfig(tag, held.digest, image, repository)
                } catch  where Self.isUnreadable(error) { continue }
            }
            inventory[repository] = contents
        }
    }

    static func isUnreadable(_ error: any Error) -> Bool {
        error is ImageError || (error as? RegistryError).map { $0.isBroken || $0.isNotFound } == true
    }
}
