// Lists the tags of a repo: all of them, or those with one prefix where that is cheaper.
import Images
import Registry
import Synchronization

/// The lister asks for a prefix only if the last full listing was sorted and paged by `last=`. Otherwise the caller
/// must list all tags.
final class TagLister: Sendable {
    private struct State {
        /// The last listing, if it came in byte order and in pages by `last=`.
        var sorted: [String]?
        var failuresInARow = 0
        var reads: [String: SharedRead<[String]?>] = [:]
    }

    /// After so many useless pages in a row, the registry is taken not to support ranges.
    private static let failuresMax = 16

    private let client: RegistryClient
    private let repository: RepositoryName
    private let early: EarlyListing?
    private let state = Mutex(State())

    init(client: RegistryClient, repository: RepositoryName, early: EarlyListing?) {
        self.client = client
        self.repository = repository
        self.early = early
    }

    /// Empty for a repository that does not exist yet.
    func all() async throws -> [String] {
        var sorted: [String]?
        defer { state.withLock { [sorted] in $0.sorted = sorted } }
        do {
            let pages =
                if let first = try await early?.take() { first } else { try await client.tagPages(of: repository) }
            if pages.honoursLast, pages.names.isAscending { sorted = pages.names }
            return pages.names
        } catch let error as RegistryError where error.isNotFound { return [] }
    }

    /// Nil where the caller has to list all.
    func tags(startingWith prefix: String) async throws -> [String]? {
        guard let known = state.withLock({ $0.failuresInARow < Self.failuresMax ? $0.sorted : nil }) else { return nil }
        let read = state.withLock { state in
            let read = state.reads[prefix] ?? SharedRead()
            state.reads[prefix] = read
            return read
        }
        return try await read.value {
            let found = try await client.tags(in: TagRange(prefix: prefix, known: known), of: repository)
            state.withLock { $0.failuresInARow = found == nil ? $0.failuresInARow + 1 : 0 }
            return found
        }
    }
}
