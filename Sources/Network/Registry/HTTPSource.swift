// Files from the web, for a Dockerfile's ADD: http and https only, bounded, checked when a checksum is given.
package import Digests
import HTTPClient
import HTTPMessages
import HTTPTypes
import Images
import Logging
package import SystemPackage

/// Fetches single files over the connections of a registry client, without its credentials: only with those that an
/// address bears itself, or that the caller gives for it.
package struct HTTPSource: Sendable {
    private let client: RegistryClient

    /// Largest file taken unless the caller says otherwise, in bytes.
    package static let fileBytesMax: Int64 = 16 << 30

    package init(sharing client: RegistryClient) { self.client = client }

    /// What was fetched, beside the bytes.
    package struct File: Hashable, Sendable {
        package let digest: BlobDigest
        /// Bytes.
        package let size: Int64
        /// Unix seconds of `Last-Modified`; nil when there is none.
        package let lastModified: Int64?
        /// The last part of the address's path, as BuildKit names it: always one name, and never a way out of a folder.
        package let name: String
        /// Nil for a file that cannot be revalidated.
        package let validator: DownloadValidator?

        package init(
            digest: BlobDigest, size: Int64, lastModified: Int64?, name: String, validator: DownloadValidator? = nil
        ) {
            self.digest = digest
            self.size = size
            self.lastModified = lastModified
            self.name = name
            self.validator = validator
        }
    }

    /// Fetches `url` into the new file `path` (mode 0600), which is removed again when this throws.
    ///
    /// A redirect from https to http is followed only with a `checksum`. A file whose digest isn't `checksum`, or of more
    /// than `bytesMax` bytes, is an error. The name and password of `http://name:password@host/file` go to that host
    /// only, and into no message. Errors of the file itself are `DownloadError`s.
    ///
    /// - Parameters:
    ///   - known: an earlier result, whose bytes the caller has. If this is the result again, `path` may be empty.
    ///   - authorization: the header's value, which replaces a password in `url` and follows no redirect to another origin.
    package func fetch(
        _ url: String, into path: FilePath, checksum: BlobDigest? = nil, known: File? = nil,
        authorization: String? = nil,
        bytesMax: Int64 = fileBytesMax
    ) async throws -> File {
        guard let source = SourceAddress(url) else {
            let asked = Asked(what: "fetch \(PrintableText.quoted(SourceAddress.redacted(url)))", host: "its server")
            throw RegistryError(.unusable, asked, reason: "it isn't an http or https address")
        }
        let address = source.address
        let asked = Asked(what: "fetch \(address)", host: address.hostAndPort)
        var request = Request(.get, address)
        request.mayLeaveTLS = checksum != nil
        if let authorization = authorization ?? source.authorization {
            request.headers[.authorization] = authorization
        }
        let target = try DownloadedFile(path, bytesMax: bytesMax)
        do {
            let fetched = try await fetch(request, known: known, checksum: checksum, into: target, asked)
            if let checksum, fetched.digest != checksum { throw Self.wrong(fetched.digest, checksum, asked) }
            try target.close()
            return fetched
        } catch {
            target.discard()
            throw error
        }
    }

    /// The whole file, begun anew whenever its connection is lost.
    private func fetch(
        _ request: Request, known: File?, checksum: BlobDigest?, into target: DownloadedFile, _ asked: Asked
    ) async throws
        -> File
    {
        try await client.configuration.repeating("a server returned a transient error", asked) {
            var conditional = request
            conditional.headers[.ifNoneMatch] = known?.validator?.tag
            var answer = try await client.exchange.send(conditional, asked)
            if let known, let validator = known.validator, answer.status != 200 {
                await client.exchange.discard(answer)
                if validator.isConfirmed(by: answer) { return .done(known) }
                answer = try await client.exchange.send(request, asked)
            }
            guard answer.status == 200 else {
                await client.exchange.discard(answer)
                let kind: RegistryError.Kind = answer.status == 404 ? .notFound : .refused
                let error = RegistryError(kind, asked, status: answer.status, reason: "the server rejected the request")
                return .refused(error, .init(status: answer.status, answer.headers))
            }
            if let length = answer.contentLength, length > target.bytesMax { throw target.tooLarge(asked) }
            var digest = try await copy(answer, target, asked)
            var validator = DownloadValidator(of: answer)
            // BuildKit's client undoes this one encoding, and checksums count for the result.
            if answer.values("Content-Encoding").map({ $0.lowercased() }) == ["gzip"] {
                // A checksum of the encoded bytes asks for those, which must not be kept for a build without it.
                if digest == checksum { validator = nil } else { digest = try target.inflate(asked) }
            }
            return .done(
                File(
                    digest: digest, size: target.size,
                    lastModified: answer.header("Last-Modified").flatMap { HTTPDate.seconds($0) },
                    name: DownloadName.name(of: request.address), validator: validator))
        }
    }

    private func copy(_ answer: Answer, _ target: DownloadedFile, _ asked: Asked) async throws -> BlobDigest {
        try target.begin()
        var hasher = Hasher()
        var rate = RateWatch(client.configuration.bounds)
        while true {
            let next: [UInt8]?
            do {
                let asking = client.configuration.timing.now()
                next = try await answer.body.next()
                if let next { try rate.take(next.count, after: client.configuration.timing.now() - asking) }
            } catch {
                throw try LinkFailure.from(error)
            }
            guard let chunk = next else { return BlobDigest(finishing: hasher) }
            hasher.update(chunk)
            try target.append(chunk, asked)
        }
    }

    private static func wrong(_ actual: BlobDigest, _ checksum: BlobDigest, _ asked: Asked) -> RegistryError {
        RegistryError(
            .broken, asked, status: 200, reason: "it has the checksum \(actual) and not \(checksum)",
            advice: "Check what the address serves now, then correct the checksum.")
    }
}
