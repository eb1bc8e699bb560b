// Deletes images through BatchDeleteImage of the Amazon ECR API.
import Digests
import HTTPClient
import HTTPTypes
import Images
import Linux
import Registry
import Synchronization

final class ECRDeleter: VendorDeleter {
    private struct Request: Encodable {
        let registryId: String?
        let repositoryName: String
        let imageIds: [[String: String]]
    }

    private struct Response: Decodable {
        struct Failure: Decodable { let failureCode, failureReason: String? }
        let imageIds: [[String: String]]?
        let failures: [Failure]?
    }

    private struct Description: Decodable {
        struct Image: Decodable { let imageTags: [String]? }
        let imageDetails: [Image]
    }

    private let api: VendorAPI
    private let account: String?
    private let region: String?
    private let environment: [String: String]
    private let exported = Mutex<(credentials: AWSCredentials, at: Int64)?>(nil)

    /// Temporary credentials last 15 minutes at least, and the AWS CLI renews them before their last ten.
    private static let reuseMilliseconds: Int64 = 300_000
    /// Indexes without a tag that are deleted for one manifest in one run.
    private static let indexesMax = 10_000

    init(_ api: VendorAPI, _ host: ECRHost?, environment: [String: String]) {
        self.api = api
        self.environment = environment.filter { !$0.value.isEmpty }
        account = host?.account
        region = host?.region ?? self.environment["AWS_REGION"] ?? self.environment["AWS_DEFAULT_REGION"]
    }

    func authenticate(for repository: RepositoryName) async throws { _ = try await signer() }

    func delete(_ deletion: Deletion) async throws {
        var seen: Set = [deletion.digest]
        try await delete(deletion, seen: &seen)
    }

    /// ECR deletes neither a manifest that an index lists nor its last tag, and werf leaves an index without a tag each time
    /// that it pushes one again. These go first. None of them is in use, or the plan would keep its platforms.
    private func delete(_ deletion: Deletion, seen: inout Set<BlobDigest>) async throws {
        while let failure = try await batchDelete(deletion) {
            let reason = [failure.failureCode, failure.failureReason].compactMap(\.self).joined(separator: ": ")
            let rejection = "cannot delete \(deletion.name) at \(api.address): \(PrintableText.escaped(reason))"
            // The reason ends with `[sha256:…, sha256:…]`.
            let indexes = reason.split { !$0.isLetter && !$0.isNumber && $0 != ":" }
                .compactMap { BlobDigest(String($0)) }.filter { !seen.contains($0) }
                .map { Deletion(id: .init(repository: deletion.repository, digest: $0), tags: []) }
            guard failure.failureCode == "ImageReferencedByManifestList", !indexes.isEmpty,
                seen.count <= Self.indexesMax
            else { throw DeletionRejected(description: rejection) }
            for index in indexes where seen.insert(index.digest).inserted {
                if let why = try await reasonToKeep(index) {
                    throw DeletionRejected(description: "\(rejection); \(why)")
                }
                try await delete(index, seen: &seen)
            }
        }
    }

    /// Nil when the manifest is gone.
    private func batchDelete(_ deletion: Deletion) async throws -> Response.Failure? {
        let response = try await call("BatchDeleteImage", deletion)
        guard response.status == 200, let result = VendorAPI.decoded(Response.self, response.body) else {
            throw api.failure(
                to: "delete \(deletion.name)", response,
                advice: "The AWS credentials need the permission ecr:BatchDeleteImage")
        }
        let failure = result.failures?.first
        if failure == nil, result.imageIds?.isEmpty == false { return nil }
        if try await api.isGone(deletion) { return nil }
        return failure ?? Response.Failure(failureCode: nil, failureReason: "the response names no deleted image")
    }

    /// Nil only if the index is known to have no tag.
    private func reasonToKeep(_ index: Deletion) async throws -> String? {
        let response = try await call("DescribeImages", index)
        if response.status == 200, let image = VendorAPI.decoded(Description.self, response.body)?.imageDetails.first {
            return image.imageTags?.first.map { "that index has the tag \(PrintableText.quoted($0))" }
        }
        if try await api.isGone(index) { return nil }
        return "cannot tell whether that index has a tag, which needs the permission ecr:DescribeImages: "
            + response.text
    }

    private func call(_ operation: String, _ image: Deletion) async throws -> APIResponse {
        let body = try VendorAPI.encoded(
            Request(
                registryId: account, repositoryName: image.repository.path,
                imageIds: [["imageDigest": image.digest.description]]))
        let headers = [
            "content-type": "application/x-amz-json-1.1",
            "x-amz-target": "AmazonEC2ContainerRegistry_V20150921." + operation,
        ]
        return try await api.send(.post, "/", body: body) {
            try await signer().post(
                host: api.address.host, path: api.address.path + "/", headers, body, at: api.configuration.now())
        }
    }

    private func signer() async throws -> AWSSigner {
        guard let region else { throw CleanupError("the host does not name the region of Amazon ECR: set AWS_REGION") }
        return AWSSigner(credentials: try await credentials(), region: region, service: "ecr")
    }

    /// The AWS CLI knows profiles, single sign-on and roles.
    private func credentials() async throws -> AWSCredentials {
        if let id = environment["AWS_ACCESS_KEY_ID"], let secret = environment["AWS_SECRET_ACCESS_KEY"] {
            return AWSCredentials(keyID: id, secret: secret, sessionToken: environment["AWS_SESSION_TOKEN"])
        }
        let now = api.configuration.now()
        if let last = exported.withLock({ $0 }), now - last.at < Self.reuseMilliseconds { return last.credentials }
        var reason = "it printed no credentials"
        do {
            let output = try await Command(user: "aws", ["configure", "export-credentials", "--format", "process"])
                .output(bytesMax: 64 << 10, timeout: .seconds(60))
            if output.status != .exited(0) {
                reason = "it \(output.status.text)"
            } else if let credentials = VendorAPI.decoded(AWSCredentials.self, output.bytes) {
                exported.withLock { $0 = (credentials, now) }
                return credentials
            }
        } catch let error as CommandError { reason = error.description }
        throw CleanupError(
            "Amazon ECR (ecr) deletes only through its own API. Set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or "
                + "configure the AWS CLI; `aws configure export-credentials` failed: \(reason)")
    }
}
