// What went wrong with a registry, as a sentence: what was asked, of whom, the answer, and what to do.
package import Digests
import Images

package struct RegistryError: Error, Sendable, CustomStringConvertible {
    /// What callers decide on.
    package enum Kind: Hashable, Sendable {
        /// No, wrong or refused credentials.
        case unauthorized
        /// Known, but without the right to do this.
        case forbidden
        /// There is no such image, tag or repository.
        case notFound
        /// The registry has the image only in part, or gave bytes that don't match their digest.
        case broken
        /// It asked to wait longer than the client waits.
        case rateLimited
        /// It answered with 5xx until the attempts were used up.
        case unavailable
        /// No connection, or it was lost too often, or nothing came in time.
        case unreachable
        /// The document or the answer can't be used.
        case unusable
        /// A bound on size or count was reached.
        case tooLarge
        /// Any other refusal.
        case refused
    }

    package internal(set) var kind: Kind
    /// What was asked, to be read after "Can't": `get the manifest latest of docker.io/library/alpine`.
    package let request: String
    package let host: String
    /// HTTP status, when there was an answer.
    package let status: Int?
    /// The registry's own codes, at most `codesMax`.
    package let codes: [String]
    /// Blobs of a manifest that the registry named as unknown; it may name none.
    let unknownBlobs: [BlobDigest]
    package internal(set) var reason: String
    package internal(set) var advice: String?
    /// Of a rejected manifest: the other one that its tag points to.
    package internal(set) var existingManifest: BlobDigest?
    /// The codes, message and detail of the registry's error document.
    var registryText = ""
    /// Set where there was no connection.
    var failedStep: RegistryFinding.Step?
    /// The credentials were not sent, so the error says nothing about them.
    var isUnsafeTokenServer = false
    /// The registry sent a push elsewhere, and the client follows no redirects.
    package private(set) var isRedirectedPush = false

    /// Most error codes kept from one answer.
    static let codesMax = 8

    init(
        _ kind: Kind, _ asked: Asked, status: Int? = nil, codes: [String] = [], unknownBlobs: [BlobDigest] = [],
        reason: String, advice: String? = nil
    ) {
        self.kind = kind
        request = asked.what
        host = asked.host
        self.status = status
        self.codes = codes
        self.unknownBlobs = unknownBlobs
        self.reason = reason
        self.advice = advice
    }

    static func redirectedPush(_ asked: Asked, status: Int) -> RegistryError {
        var error = RegistryError(.unusable, asked, status: status, reason: "the registry redirects the push")
        error.isRedirectedPush = true
        return error
    }

    /// The image, tag or repository isn't there (werf's "not found").
    package var isNotFound: Bool { kind == .notFound }

    /// The registry knows us, and does not let us; or it lets nobody, as one that is read-only.
    package var isForbidden: Bool { kind == .forbidden || status == 405 }

    /// The image is there but can't be used as it is (werf's "broken"): it is to be marked and built again.
    package var isBroken: Bool { kind == .broken }

    /// The registry refused a manifest because it does not know a blob of it.
    package var isForUnknownBlob: Bool { codes.contains("MANIFEST_BLOB_UNKNOWN") || codes.contains("BLOB_UNKNOWN") }

    /// The registry does not take manifests of this media type.
    package var isForMediaType: Bool { status == 415 }

    /// The registry rejected or altered a manifest, and might take the same image in other bytes.
    package var mayBeForContent: Bool {
        guard let status, status < 500, !isForbidden, !isForUnknownBlob else { return false }
        return kind != .unauthorized && kind != .rateLimited
    }

    var isTLSFailure: Bool { failedStep == .tls || failedStep == .certificate }

    /// No connection, or a gateway without the registry behind it. A 500 comes from a registry that runs.
    var isOutage: Bool { kind == .unreachable || (502...504).contains(status ?? 0) }

    /// What the registry said, for a caller that knows the cause better than the status tells it.
    package var response: String {
        (registryText.isEmpty ? reason : registryText) + (status.map { " (HTTP \($0))" } ?? "")
    }

    package var description: String {
        let answer = status.map { " (HTTP \($0))" } ?? ""
        return "Can't \(request) at \(host): \(reason)\(answer)." + (advice.map { " \($0)" } ?? "")
    }
}

/// What a request is for, in words, and whom it goes to: for messages and logs.
struct Asked: Sendable {
    let what: String
    let host: String
    /// A 404 without a code means that a part of an image is missing, not the image.
    var isForBlob = false

    func unusable(_ error: ImageError) -> RegistryError {
        RegistryError(.unusable, self, reason: Sentence.withoutPeriod(error.description))
    }
}

enum Sentence {
    static func withoutPeriod(_ text: String) -> String { text.hasSuffix(".") ? String(text.dropLast()) : text }
}
