// Answers requests that push a blob.
import BlobStore
import Digests
import HTTPMessages
import HTTPTypes

/// `UploadHandler` receives a blob in one request, in chunks, or as a mount from another repo. A chunked upload resumes
/// where a broken connection left it, and a blob enters a repo only if it has the digest that the caller gave.
struct UploadHandler: Sendable {
    let gate: RegistryGate
    let contents: any RegistryContents
    let uploads: UploadTable
    let bytesMax: Int64
    let counterBook: CounterBook
    let now: @Sendable () -> ContinuousClock.Instant

    func beginUpload(_ repo: RepoName, _ request: RegistryRequest) async throws -> ServedResponse {
        try await gate.require(.push, repo, request)
        if let mounted = try await mounted(repo, request) { return mounted }
        let digest = try request.digest()
        let host = request.served.caller.host
        let start = now()
        do {
            try uploads.checkRoom(for: host, now: start)
        } catch {
            counterBook.change { $0.refusedByLimits += 1 }
            throw error
        }
        var generator = SystemRandomNumberGenerator()
        let upload = Upload(
            UploadID(using: &generator), repo: repo, host: host, writer: try contents.beginBlob(), now: start)
        uploads.add(upload)
        guard let digest else { return try Self.state(upload, .accepted) }
        // The caller never learns the ID, so this upload cannot be resumed.
        defer { uploads.remove(upload) }
        try await receive(request, into: upload, at: nil)
        return try finish(upload, digest)
    }

    /// Returns nil if there is nothing to mount, and an upload begins instead.
    private func mounted(_ repo: RepoName, _ request: RegistryRequest) async throws -> ServedResponse? {
        guard let text = request.query["mount"] else { return nil }
        guard let digest = BlobDigest(text) else { throw RegistryRoute.badDigest(text) }
        guard let source = request.query["from"].flatMap({ RepoName($0) }),
            await gate.rights.may(.pull, source, request.asker) == .allowed,
            try await contents.blob(digest, of: source) != nil
        else { return nil }
        try contents.link(digest, to: repo, isFetched: false)
        return .created(at: "/v2/\(repo)/blobs/\(digest)", digest)
    }

    func uploadStatus(_ id: UploadID, _ repo: RepoName, _ request: RegistryRequest) async throws -> ServedResponse {
        try await gate.require(.push, repo, request)
        return try Self.state(uploads.find(id, of: repo), .noContent)
    }

    func appendToUpload(_ id: UploadID, _ repo: RepoName, _ request: RegistryRequest) async throws -> ServedResponse {
        try await gate.require(.push, repo, request)
        let upload = try uploads.find(id, of: repo)
        try await receive(request, into: upload, at: try Self.start(request))
        return try Self.state(upload, .accepted)
    }

    func finishUpload(_ id: UploadID, _ repo: RepoName, _ request: RegistryRequest) async throws -> ServedResponse {
        try await gate.require(.push, repo, request)
        let upload = try uploads.find(id, of: repo)
        guard let digest = try request.digest() else {
            throw RegistryRefusal(.digestInvalid, "the digest parameter is missing")
        }
        try await receive(request, into: upload, at: try Self.start(request))
        defer { uploads.remove(upload) }
        return try finish(upload, digest)
    }

    func cancelUpload(_ id: UploadID, _ repo: RepoName, _ request: RegistryRequest) async throws -> ServedResponse {
        try await gate.require(.push, repo, request)
        uploads.remove(try uploads.find(id, of: repo))
        return .empty(.noContent)
    }

    // MARK: Bytes

    /// The bytes that arrived before a connection broke are kept, so the upload can resume.
    private func receive(_ request: RegistryRequest, into upload: Upload, at start: Int64?) async throws {
        guard request.contentLength.map({ $0 <= bytesMax }) ?? true else {
            uploads.remove(upload)
            throw RegistryRefusal(
                .sizeInvalid, "the blob exceeds the limit of \(bytesMax) bytes", status: .contentTooLarge)
        }
        let turn = try upload.takeTurn(at: start)
        do {
            while let piece = try await Self.next(of: request.body) {
                try upload.append(piece, turn, atMost: bytesMax, now: now())
                counterBook.change { $0.receivedByteCount += Int64(piece.count) }
            }
        } catch let cut as CutBody {
            throw RegistryRefusal(.uploadInvalid, "\(cut.reason); get the upload's status and resume")
        } catch let refusal as RegistryRefusal where refusal.status == .conflict {
            throw refusal
        } catch is CancellationError {
            throw CancellationError()
        } catch {
            uploads.remove(upload)
            throw error
        }
    }

    private struct CutBody: Error { let reason: String }

    /// Each kind of connection has its own errors, and none of them invalidates the bytes received so far.
    private static func next(of body: Body) async throws -> [UInt8]? {
        do { return try await body.next() } catch {
            if error is CancellationError { throw error }
            throw CutBody(reason: "\(error)")
        }
    }

    /// Returns the offset from `Content-Range`, or nil if the bytes are to be appended.
    private static func start(_ request: RegistryRequest) throws -> Int64? {
        guard let text = request.fields[.contentRange] else { return nil }
        guard let range = ContentRange(text), request.contentLength.map({ $0 == range.count }) ?? true else {
            throw RegistryRefusal(.sizeInvalid, "Content-Range is not FIRST-LAST, or does not match Content-Length")
        }
        return range.first
    }

    private func finish(_ upload: Upload, _ digest: BlobDigest) throws -> ServedResponse {
        do {
            try upload.finish(digest)
        } catch StoreError.corrupt(_, let actual) {
            counterBook.change { $0.wrongUploads += 1 }
            throw RegistryRefusal(.digestInvalid, "the uploaded data has the digest \(actual)")
        }
        try contents.link(digest, to: upload.repo, isFetched: false)
        return .created(at: "/v2/\(upload.repo)/blobs/\(digest)", digest)
    }

    private static func state(_ upload: Upload, _ status: HTTPResponse.Status) throws -> ServedResponse {
        .empty(
            status,
            [
                .location: upload.location, .range: Upload.range(try upload.size),
                .uploadID: upload.id.description,
            ])
    }
}
