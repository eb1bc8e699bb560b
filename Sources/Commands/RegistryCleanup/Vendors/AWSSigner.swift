// AWS Signature Version 4, for a POST without a query.
import Digests
import HTTPTypes
import Publishing

/// Decodes the output of a `credential_process`. Dumping it shows nothing.
struct AWSCredentials: Decodable, Sendable, CustomReflectable {
    let keyID: String
    let secret: String
    let sessionToken: String?

    enum CodingKeys: String, CodingKey {
        case keyID = "AccessKeyId"
        case secret = "SecretAccessKey"
        case sessionToken = "SessionToken"
    }

    var customMirror: Mirror { Mirror(self, children: []) }
}

struct AWSSigner {
    let credentials: AWSCredentials
    let region: String
    let service: String

    /// `headers`, whose names are lower case, with the date and the signature.
    func post(host: String, path: String, _ headers: [String: String], _ body: [UInt8], at milliseconds: Int64)
        -> HTTPFields
    {
        let time = Timestamp.text(milliseconds: milliseconds).prefix(19).filter { $0 != "-" && $0 != ":" } + "Z"
        var headers = headers
        headers["x-amz-date"] = String(time)
        headers["x-amz-security-token"] = credentials.sessionToken
        let signed = headers.merging(["host": host]) { $1 }.sorted { $0.key < $1.key }
        let names = signed.map(\.key).joined(separator: ";")
        let request = ["POST", path, "", signed.map { "\($0):\($1)\n" }.joined(), names, BlobDigest(of: body).hex]
        let scope = [String(time.prefix(8)), region, service, "aws4_request"]
        let text = [
            "AWS4-HMAC-SHA256", String(time), scope.joined(separator: "/"),
            BlobDigest(of: Array(request.joined(separator: "\n").utf8)).hex,
        ]
        let secret = Array("AWS4\(credentials.secret)".utf8)
        let signature = (scope + [text.joined(separator: "\n")]).reduce(secret) { key, part in
            HashAlgorithm.sha256.hmac(Array(part.utf8), key: key)
        }
        headers["authorization"] =
            "\(text[0]) Credential=\(credentials.keyID)/\(text[2]), SignedHeaders=\(names), "
            + "Signature=\(Hexadecimal.text(signature))"
        return HTTPFields(
            headers.compactMap { name, value in HTTPField.Name(name).map { HTTPField(name: $0, value: value) } })
    }
}
