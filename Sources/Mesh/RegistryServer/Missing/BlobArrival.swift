// Passes a blob on as it comes from elsewhere: the end of it only when all of it was right.
import BlobStore
import Digests
import HTTPMessages

/// One blob as one caller sees it. A caller who stops reading stops nobody else, and a slow one slows nobody else: bytes go
/// to the disk as they come, and everybody reads them from there.
struct BlobArrival: Sendable {
    let digest: BlobDigest
    let repo: RepoName
    let found: MissingBlob
    let parts: PullThrough

    /// Bytes that are passed on at a time.
    private static let pieceBytes = 128 << 10
    /// The last bytes of what was asked for, passed on only after the whole blob was verified: nobody ever has all of a
    /// wrong one.
    private static let heldBackBytes: Int64 = 64 << 10
    /// Nothing is passed on of a blob of at most so many bytes before it was verified: when a source gives a wrong one, it comes
    /// from the next, and the caller notices nothing.
    static let verifiedFirstBytesMax: Int64 = 4 << 20

    /// What the caller has by now.
    private struct Passed {
        let start: Int64
        var offset: Int64
        /// What the bytes since `start` were read from.
        var file: StoredBlob?
    }

    /// Writes bytes `range` of the blob to `body`. Throws when they can't be had, or were wrong.
    func deliver(_ range: Range<Int64>, to body: Body) async throws {
        var passed = Passed(start: range.lowerBound, offset: range.lowerBound)
        while passed.offset < range.upperBound {
            if let stored = try await parts.contents.blob(digest, of: repo) {
                try check(passed, in: stored)
                return try await copy(stored, passed.offset..<range.upperBound, to: body)
            }
            switch parts.flights.join(digest, size: found.size) {
            case .follow(let flight):
                guard flight.size == found.size else { throw MissingFailure("two sources report different sizes") }
                passed = try await follow(flight, passed, upTo: range.upperBound, body)
            case .lead(let flight): passed = try await lead(flight, passed, upTo: range.upperBound, body)
            }
        }
    }

    /// Fetches all of it. The last byte is given only when the whole was verified, and is the repo's.
    func bring() async throws { try await deliver(max(0, found.size - 1)..<found.size, to: Body()) }

    /// Fetches beside delivering; when the caller goes away, so does the fetch, and another caller takes it over.
    private func lead(_ flight: BlobFlight, _ passed: Passed, upTo end: Int64, _ body: Body) async throws -> Passed {
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { await BlobFetch(digest: digest, repo: repo, parts: parts).run(flight, from: found) }
            do {
                let passed = try await follow(flight, passed, upTo: end, body)
                try await group.waitForAll()
                return passed
            } catch {
                group.cancelAll()
                throw error
            }
        }
    }

    /// Where the delivery stands: at the end, or where the fetch was left.
    private func follow(_ flight: BlobFlight, _ begun: Passed, upTo end: Int64, _ body: Body) async throws -> Passed {
        var passed = begun
        let safe = flight.size <= Self.verifiedFirstBytesMax ? passed.offset : end - Self.heldBackBytes
        while passed.offset < end {
            // Beyond what may be passed on unverified only the verdict counts.
            let progress = try await flight.progress(beyond: passed.offset < safe ? passed.offset : flight.size)
            var available = min(progress.available, safe)
            switch progress.verdict {
            case .coming: break
            case .verified: available = end
            case .failed(let error): throw error
            case .left: return passed
            }
            guard let file = progress.file else { throw MissingFailure("the download ended before any data arrived") }
            try check(passed, in: file)
            try await copy(file, passed.offset..<max(passed.offset, available), to: body)
            passed.offset = max(passed.offset, available)
            passed.file = file
        }
        return passed
    }

    /// After a source that gave wrong bytes another began anew: what the caller has must be the same there.
    private func check(_ passed: Passed, in file: StoredBlob) throws {
        guard let old = passed.file, old !== file else { return }
        var offset = passed.start
        while offset < passed.offset {
            let count = min(Self.pieceBytes, Int(passed.offset - offset))
            guard try old.read(at: offset, atMost: count) == file.read(at: offset, atMost: count) else {
                throw MissingFailure(
                    "its source sent corrupt data, and some was forwarded; a retry uses another source")
            }
            offset += Int64(count)
        }
    }

    private func copy(_ blob: StoredBlob, _ range: Range<Int64>, to body: Body) async throws {
        var offset = range.lowerBound
        while offset < range.upperBound {
            let piece = try blob.read(at: offset, atMost: min(Self.pieceBytes, Int(range.upperBound - offset)))
            guard !piece.isEmpty else { throw MissingFailure("its file was truncated") }
            try await body.write(piece)
            offset += Int64(piece.count)
        }
    }
}

/// Why something that is not here could not be had.
struct MissingFailure: Error, CustomStringConvertible {
    let description: String

    init(_ description: String) { self.description = description }
}
