// Brings a blob into the store: on from where one source breaks off, and from the next when one was wrong or slow.
import BlobStore
import Digests

struct BlobFetch: Sendable {
    let digest: BlobDigest
    let repo: RepoName
    let parts: PullThrough

    /// Between two looks at a download that another process has.
    private static let pause = Duration.milliseconds(50)
    /// Times that a fetch goes on with one source after a broken link that brought nothing.
    private static let resumptionsMax = 3

    /// The blob was wrong, and its source had given only the end of it: nobody is to blame yet.
    private struct MixedBytes: Error, CustomStringConvertible {
        var description: String { "the resumed download does not match its digest" }
    }

    /// Ends the flight in whatever way.
    func run(_ flight: BlobFlight, from first: MissingBlob) async {
        var found = first
        var refused = Set<MissingSource>()
        while true {
            do {
                try await receive(flight, from: found)
                parts.counters.count(fetchFrom: found.source, isGood: true)
                return parts.flights.end(flight, .verified)
            } catch {
                if error is CancellationError || Task.isCancelled { return parts.flights.end(flight, .left) }
                parts.counters.count(fetchFrom: found.source, isGood: false)
                guard let next = await next(after: found, error, size: flight.size, &refused) else {
                    return parts.flights.end(flight, Task.isCancelled ? .left : .failed(error))
                }
                found = next
            }
        }
    }

    /// Who is asked after a failure; nil when nobody else has it, or nobody else would do better.
    private func next(
        after found: MissingBlob, _ error: any Error, size: Int64, _ refused: inout Set<MissingSource>
    ) async -> MissingBlob? {
        switch error {
        case is MixedBytes: return found
        case StoreError.corrupt, StoreError.wrongSize:
            await parts.missing?.gaveWrongBytes(digest, source: found.source)
        case is StoreError: return nil
        default: break
        }
        refused.insert(found.source)
        while let next = try? await parts.missing?.blob(digest, of: repo, but: refused) {
            if next.size == size { return next }
            refused.insert(next.source)
        }
        return nil
    }

    private func receive(_ flight: BlobFlight, from found: MissingBlob) async throws {
        guard let partial = try await download(flight.size) else {
            // Another process has fetched it.
            try parts.contents.link(digest, to: repo, isFetched: true)
            guard let blob = try await parts.contents.blob(digest, of: repo) else {
                throw MissingFailure("another process fetched it, but it has been deleted")
            }
            return flight.begin(blob, available: flight.size)
        }
        let start = partial.offset
        flight.begin(StoredBlob(digest, size: flight.size, file: try partial.reader()), available: start)
        try await fill(partial, flight, from: found)
        do { try partial.finish() } catch StoreError.corrupt where start > 0 { throw MixedBytes() }
        try parts.contents.link(digest, to: repo, isFetched: true)
    }

    private func fill(_ partial: PartialBlob, _ flight: BlobFlight, from found: MissingBlob) async throws {
        var resumptions = 0
        while partial.offset < flight.size {
            let before = partial.offset
            do {
                try await append(to: partial, flight, from: found)
            } catch let error as StoreError {
                // What was received is of no use to anybody while there is no room for the rest.
                if error.isDiskFull { try? partial.discard() }
                throw error
            } catch let error as SlowSource {
                throw error
            } catch {
                try Task.checkCancellation()
                resumptions = partial.offset > before ? 0 : resumptions + 1
                guard resumptions < Self.resumptionsMax else { throw error }
            }
        }
    }

    private func append(to partial: PartialBlob, _ flight: BlobFlight, from found: MissingBlob) async throws {
        try await found.fetch(partial.offset) { piece in
            try partial.append(piece)
            parts.counters.count(fetched: piece.count, from: found.source)
            flight.advance(to: partial.offset)
        }
        guard partial.offset >= flight.size else { throw MissingFailure("the download ended early") }
    }

    /// Nil when another process has finished it meanwhile.
    private func download(_ size: Int64) async throws -> PartialBlob? {
        var patience = PartialBlobTimeout()
        while true {
            // One of another size was cut by a crash, and is written anew.
            if parts.contents.size(digest) == size { return nil }
            if let partial = try parts.contents.download(digest, size: size, after: &patience) { return partial }
            try await Task.sleep(for: Self.pause)
        }
    }
}
