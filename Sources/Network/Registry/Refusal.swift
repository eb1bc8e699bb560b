// A registry's refusal: the error document of the distribution specification, turned into a RegistryError.
import Digests
import FoundationEssentials
import Images

struct Refusal {
    let status: Int
    let codes: [String]
    let message: String
    /// The first `detail` that says more than the message; often the only cause that a registry gives.
    let detail: String
    /// Blobs of a manifest that the registry does not know, as far as it names them.
    let unknownBlobs: [BlobDigest]

    /// Most of an error document that is read, in bytes.
    static let bytesMax = 64 << 10

    init(status: Int, body: [UInt8]) {
        self.status = status
        let written = (try? JSONDecoder().decode(WrittenErrors.self, from: Data(body)))?.errors ?? []
        codes = written.prefix(RegistryError.codesMax).compactMap {
            $0.code.map { PrintableText.escaped($0, charactersMax: 64) }
        }
        let first = written.lazy.compactMap(\.message).first { !$0.isEmpty } ?? ""
        message = PrintableText.escaped(first)
        detail = PrintableText.escaped(
            written.lazy.compactMap(\.detail?.text).first { !$0.isEmpty && $0 != first } ?? "")
        unknownBlobs = written.filter { $0.code == "MANIFEST_BLOB_UNKNOWN" }.compactMap {
            $0.detail.flatMap { BlobDigest($0.text) }
        }
    }

    /// werf's classes (its registry codes for broken and for missing images).
    private static let brokenCodes: Set<String> = [
        "BLOB_UNKNOWN", "BLOB_UPLOAD_INVALID", "BLOB_UPLOAD_UNKNOWN", "DIGEST_INVALID", "MANIFEST_BLOB_UNKNOWN",
        "MANIFEST_INVALID", "MANIFEST_UNVERIFIED", "NAME_INVALID",
    ]
    private static let missingCodes: Set<String> = ["MANIFEST_UNKNOWN", "NAME_UNKNOWN", "NOT_FOUND"]

    func error(_ asked: Asked) -> RegistryError {
        let kind = kind(asked)
        var error = RegistryError(
            kind, asked, status: status, codes: codes, unknownBlobs: unknownBlobs, reason: reason(kind, asked),
            advice: advice(kind, asked))
        error.registryText = text
        return error
    }

    private var text: String {
        [codes.joined(separator: ", "), message, detail].filter { !$0.isEmpty }.joined(separator: ": ")
    }

    private func kind(_ asked: Asked) -> RegistryError.Kind {
        // zot says MANIFEST_INVALID with it, of an image that is whole.
        if status == 415 { return .refused }
        if codes.contains(where: Self.missingCodes.contains) { return .notFound }
        if codes.contains(where: Self.brokenCodes.contains) { return .broken }
        switch status {
        case 401: return .unauthorized
        case 403: return .forbidden
        case 404: return asked.isForBlob ? .broken : .notFound
        case 413: return .tooLarge
        case 429: return .rateLimited
        case 500...599: return .unavailable
        default: return .refused
        }
    }

    private func reason(_ kind: RegistryError.Kind, _ asked: Asked) -> String {
        let usual =
            switch kind {
            case .unauthorized: "authentication required, or the credentials were rejected"
            case .forbidden: "permission denied for these credentials"
            case .notFound: "not found"
            case .broken where codes == ["MANIFEST_INVALID"]: "the registry considers the manifest invalid"
            case .broken: asked.isForBlob ? "a part of the image is missing or damaged" : "the image is damaged"
            case .tooLarge: "it exceeds the registry's size limit"
            case .refused where status == 405: "method not allowed: the registry may be read-only"
            case .refused where status == 415: "the registry does not accept this media type"
            case .rateLimited: "too many requests"
            default: "the registry rejected the request"
            }
        return text.isEmpty ? usual : "\(usual): \(text)"
    }

    private func advice(_ kind: RegistryError.Kind, _ asked: Asked) -> String? {
        switch kind {
        case .unauthorized: "Add credentials with \(LoginServer.commands(for: asked.host))."
        case .forbidden:
            "Request access, or log in as a user that has it with \(LoginServer.commands(for: asked.host))."
        case .rateLimited: "Wait, use a mirror, or log in with \(LoginServer.commands(for: asked.host))."
        case .unavailable: "Try again later."
        default: nil
        }
    }
}

private struct WrittenErrors: Decodable {
    let errors: [WrittenError]?
}

private struct WrittenError: Decodable {
    let code: String?
    let message: String?
    let detail: WrittenDetail?
}

/// Any JSON value, as one line. Docker's registry gives the digest of an unknown blob, Quay an object with a message.
private struct WrittenDetail: Decodable {
    let text: String

    private static let depthMax = 8

    init(from decoder: any Decoder) throws {
        let value = try decoder.singleValueContainer()
        if let string = try? value.decode(String.self) {
            text = string
        } else if let number = try? value.decode(Int64.self) {
            text = "\(number)"
        } else if let flag = try? value.decode(Bool.self) {
            text = "\(flag)"
        } else if decoder.codingPath.count >= Self.depthMax {
            text = ""
        } else if let members = try? value.decode([String: WrittenDetail].self) {
            text = members.filter { !$0.value.text.isEmpty }.map { "\($0.key)=\($0.value.text)" }.sorted()
                .joined(separator: ", ")
        } else {
            let items = (try? value.decode([WrittenDetail].self)) ?? []
            text = items.map(\.text).filter { !$0.isEmpty }.joined(separator: "; ")
        }
    }
}
