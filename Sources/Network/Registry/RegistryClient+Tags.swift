// All tags of a repository, page by page.
import FoundationEssentials
import HTTPClient
import HTTPTypes
package import Images

package struct TagPages: Sendable {
    package let names: [String]
    /// The responses that had new tags. With more than one, the listing is not of a single moment.
    package let pageCount: Int
    /// The last of several pages was asked for with a tag as `last`, and not with a cursor of the registry's own.
    package var honoursLast = false

    package init(names: [String], pageCount: Int) {
        self.names = names
        self.pageCount = pageCount
    }
}

extension RegistryClient {
    /// Strings of a page that are no tags: names of members, and the repository's.
    private static let otherStringsMax = 16

    /// Every tag of `repository`, in the registry's order; what isn't a tag by the grammar is left out.
    /// A repository that was never pushed to is an error that `isNotFound`; a listing that breaks off never is.
    package func tags(of repository: RepositoryName) async throws -> [String] {
        try await tagPages(of: repository).names
    }

    package func tagPages(of repository: RepositoryName) async throws -> TagPages {
        let asked = Asked(what: "list the tags of \(repository)", host: repository.registry)
        let endpoint = try await endpoint(of: repository, asked)
        var pager = TagPager(endpoint.api("\(repository.path)/tags/list"))
        var address = pager.firstPage
        var pageCount = 0
        var filledCount = 0
        var honoursLast = false
        while true {
            pageCount += 1
            var event: TagPager.Event
            do {
                event = try await page(address, endpoint, repository, number: pageCount, asked)
            } catch let error as RegistryError where pageCount > 1 && Self.rejectsPage(error) {
                event = .rejected(reason: error.reason + (error.status.map { " (HTTP \($0))" } ?? ""))
            }
            let knownCount = pager.names.count
            let effect = pager.step(event)
            if pager.names.count > knownCount {
                filledCount += 1
                let parameters = address.target.split { "?&".contains($0) }
                honoursLast = knownCount > 0 && parameters.contains("last=\(pager.names[knownCount - 1])")
            }
            guard pager.names.count <= configuration.bounds.tagsMax else { throw tooMany(asked, pageCount) }
            switch effect {
            case .done:
                var pages = TagPages(names: pager.names.filter { ImageReference.isTag($0) }, pageCount: filledCount)
                pages.honoursLast = honoursLast
                return pages
            case .fail(let reason):
                throw RegistryError(
                    .unusable, asked, reason: reason,
                    advice:
                        "The listing would be incomplete after \(pager.names.count) tags. Correct the pagination of "
                        + "the registry or its proxy, or clean up the repository.")
            case .get(let next):
                guard pageCount < configuration.bounds.tagPagesMax else { throw tooMany(asked, pageCount) }
                address = next
            }
        }
    }

    /// With one request; nil if only a whole listing can tell.
    package func tags(in range: TagRange, of repository: RepositoryName) async throws -> [String]? {
        let asked = Asked(what: "list the tags of \(repository)", host: repository.registry)
        let endpoint = try await endpoint(of: repository, asked)
        var address = endpoint.api("\(repository.path)/tags/list").adding("n", "\(TagRange.pageSize)")
        if let last = range.last { address = address.adding("last", last) }
        do {
            guard case .page(let names, let link) = try await page(address, endpoint, repository, number: 1, asked)
            else {
                return nil
            }
            return range.tags(in: names, hasLink: link != nil)
        } catch let error as RegistryError where Self.rejectsPage(error) { return nil }
    }

    /// Another way to ask for the page may work.
    private static func rejectsPage(_ error: RegistryError) -> Bool {
        ![.rateLimited, .unavailable, .unreachable, .tooLarge].contains(error.kind)
    }

    private func page(
        _ address: WebAddress, _ endpoint: Endpoint, _ repository: RepositoryName, number: Int, _ asked: Asked
    ) async throws -> TagPager.Event {
        let (answer, bytes) = try await performWhole(
            Request(.get, address), endpoint, Scope(repository.path, .pull), asked,
            bytesMax: configuration.bounds.tagPageBytesMax)
        // No tag holds a quote. Counted first: a value for each of millions of strings takes gigabytes.
        let stringCount = bytes.count { $0 == UInt8(ascii: "\"") } / 2
        guard stringCount <= configuration.bounds.tagsMax + Self.otherStringsMax else { throw tooMany(asked, number) }
        guard let written = try? JSONDecoder().decode(WrittenTags.self, from: Data(bytes)) else {
            throw RegistryError(
                .unusable, asked, status: answer.status, reason: "the response isn't a JSON list of tags")
        }
        return .page(written.tags, link: LinkHeader.next(in: answer.values("Link")))
    }

    private func tooMany(_ asked: Asked, _ pageCount: Int) -> RegistryError {
        RegistryError(
            .tooLarge, asked,
            reason: "there are more than \(configuration.bounds.tagsMax) tags, or more than \(pageCount) pages of them",
            advice: "Clean up the repository.")
    }
}

/// An empty repository's `tags` may be null or missing, but an error document with status 200 is no empty list.
private struct WrittenTags: Decodable {
    let tags: [String]

    private enum CodingKeys: CodingKey { case tags, errors }

    init(from decoder: any Decoder) throws {
        let members = try decoder.container(keyedBy: CodingKeys.self)
        tags =
            members.contains(.errors)
            ? try members.decode([String].self, forKey: .tags)
            : try members.decodeIfPresent([String].self, forKey: .tags) ?? []
    }
}
