// Answers requests that read or delete a blob.
import Digests
import HTTPMessages
import HTTPTypes
import SystemPackage

/// `BlobHandler` serves a blob or a range of it, from disk or while it arrives from a peer or an upstream.
struct BlobHandler: Sendable {
    let gate: RegistryGate
    let contents: any RegistryContents
    let parts: PullThrough
    let log: @Sendable (String) -> Void

    func blob(_ digest: BlobDigest, _ repo: RepoName, _ request: RegistryRequest) async throws -> ServedResponse {
        try await gate.require(.pull, repo, request)
        guard let place = try await place(of: digest, repo, request) else { throw Self.unknown(digest, repo) }
        let size = place.size
        var fields: HTTPFields = [
            .contentDigest: digest.description, .eTag: EntityTags.text(digest), .acceptRanges: "bytes",
            .contentType: "application/octet-stream", .cacheControl: "max-age=31536000",
        ]
        if EntityTags.areKnown(digest, in: request.fields[.ifNoneMatch]) { return .empty(.notModified, fields) }
        switch Self.range(request.fields, digest, size: size) {
        case .whole:
            return ServedResponse(HTTPResponse(status: .ok, headerFields: fields), body: body(place, 0..<size))
        case .part(let range):
            fields[.contentRange] = "bytes \(range.lowerBound)-\(range.upperBound - 1)/\(size)"
            return ServedResponse(HTTPResponse(status: .partialContent, headerFields: fields), body: body(place, range))
        case .unsatisfiable:
            throw RegistryRefusal(
                .sizeInvalid, "the blob has \(size) bytes", status: .rangeNotSatisfiable,
                fields: [.contentRange: "bytes */\(size)"])
        }
    }

    private func place(
        of digest: BlobDigest, _ repo: RepoName, _ request: RegistryRequest
    ) async throws -> PullThrough.BlobPlace? {
        if let local = try await gate.localImages(for: request)?.blob(digest, of: repo) { return .here(local) }
        return try await parts.blob(digest, of: repo)
    }

    /// A range is ignored if `If-Range` names other content.
    private static func range(_ fields: HTTPFields, _ digest: BlobDigest, size: Int64) -> ByteRange {
        if let condition = fields[.ifRange], condition != EntityTags.text(digest) { return .whole }
        return ByteRange.read(fields[.range], size: size)
    }

    private func body(_ place: PullThrough.BlobPlace, _ range: Range<Int64>) -> ResponseBody {
        switch place {
        case .here(let blob):
            .file(
                FilePart(
                    descriptor: blob.file.rawValue, offset: range.lowerBound, count: Int64(range.count),
                    close: { withExtendedLifetime(blob) {} }))
        case .arriving(let arrival):
            .stream(length: Int64(range.count)) { body in
                do {
                    try await arrival.deliver(range, to: body)
                } catch let error where !Self.isLeaving(error) {
                    log("failed to forward blob \(arrival.digest) of \(arrival.repo): \(error)")
                    throw error
                }
            }
        }
    }

    /// A caller that disconnects is no error of this node.
    private static func isLeaving(_ error: any Error) -> Bool { error is Body.Failure || error is CancellationError }

    private static func unknown(_ digest: BlobDigest, _ repo: RepoName) -> RegistryRefusal {
        RegistryRefusal(.blobUnknown, "\(repo) has no blob \(digest)")
    }

    func deleteBlob(
        _ digest: BlobDigest, _ repo: RepoName, _ request: RegistryRequest
    ) async throws -> ServedResponse {
        try await gate.require(.delete, repo, request)
        guard try contents.unlink(digest, from: repo) else { throw Self.unknown(digest, repo) }
        return .empty(.accepted)
    }
}

extension PullThrough.BlobPlace {
    fileprivate var size: Int64 {
        switch self {
        case .here(let blob): blob.size
        case .arriving(let arrival): arrival.found.size
        }
    }
}
