// Deletes images through BatchDeleteImage of the Amazon ECR API.
import Digests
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

    private let api: VendorAPI
    private let account: String?
    private let region: String?
    private let environment: [String: String]
    private let exported = Mutex<(credentials: AWSCredentials, at: Int64)?>(nil)

    /// Temporary credentials last 15 minutes at least, and the AWS CLI renews them before their last ten.
    private static let reuseMilliseconds: Int64 = 300_000
    private static let advice = "The AWS credentials need the permission ecr:BatchDeleteImage"

    init(_ api: VendorAPI, _ host: ECRHost?, environment: [String: String]) {
        (self.api, self.environment, account) = (api, environment.filter { !$0.value.isEmpty }, host?.account)
        region = host?.region ?? self.environment["AWS_REGION"] ?? self.environment["AWS_DEFAULT_REGION"]
    }

    func authenticate(for repository: RepositoryName) async throws { _ = try await signer() }

    func delete(_ deletion: Deletion) async throws {
        let signer = try await signer()
        let body = try VendorAPI.encoded(
            Request(
                registryId: account, repositoryName: deletion.repository.path,
                imageIds: [["imageDigest": deletion.digest.description]]))
        let headers = [
            "content-type": "application/x-amz-json-1.1",
            "x-amz-target": "AmazonEC2ContainerRegistry_V20150921.BatchDeleteImage",
        ]
        let response = try await api.send(
            .post, "/",
            signer.post(
                host: api.address.host, path: api.address.path + "/", headers, body, at: api.configuration.now()),
            body: body
        ) { $0.status == 400 && $0.text.contains("ThrottlingException") }
        guard response.status == 200, let result = VendorAPI.decoded(Response.self, response.body) else {
            throw api.failure(to: "delete \(deletion.name)", response, advice: Self.advice)
        }
        let failure = result.failures?.first
        if failure == nil, result.imageIds?.isEmpty == false { return }
        if try await api.isGone(deletion) { return }
        let reason = [failure?.failureCode, failure?.failureReason].compactMap(\.self).joined(separator: ": ")
        throw DeletionRejected(
            description: "cannot delete \(deletion.name) at \(api.address): "
                + (reason.isEmpty ? "the response names no deleted image" : PrintableText.escaped(reason)))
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
