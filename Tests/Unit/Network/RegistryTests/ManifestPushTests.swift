// Manifests at registries that have immutable tags, scan before they serve, or take only OCI's form.
import Digests
import Images
import TestSupport
import Testing

@testable import Registry

private let image = Manifest(
    config: Descriptor(mediaType: .dockerConfig, digest: BlobDigest(of: [1]), size: 1),
    layers: [Descriptor(mediaType: .dockerLayerGzip, digest: BlobDigest(of: [2]), size: 1)]
).encoded()

private func rejection(_ status: Int, _ code: String, _ message: String) -> Reply {
    .json(status, #"{"errors":[{"code":"\#(code)","message":"\#(message)"}]}"#)
}

@Suite(.tags(.io)) struct `A manifest` {
    private let clock = JumpingClock()
    private let warnings = Warnings()

    private func run(
        _ script: @escaping @Sendable (ServedRequest) -> Reply,
        _ body: (RegistryClient, RepositoryName) async throws -> Void
    ) async throws -> (error: RegistryError?, puts: [ServedRequest]) {
        try await ScriptedServer.run({ request, _ in request.path == "/v2/" ? .answer(200) : script(request) }) {
            server in
            try await withClient(warnings.configuration(clock)) { client in
                let error = try await registryError { try await body(client, RepositoryName("\(server.host)/app")) }
                return (error, server.requests.filter { $0.method == "PUT" })
            }
        }
    }

    @Test(
        arguments: [
            rejection(400, "TAG_INVALID", "the tag already exists"), rejection(412, "PRECONDITION", "it is immutable"),
            rejection(403, "DENIED", "no permission to overwrite"), rejection(400, "MANIFEST_INVALID", "no redeploy"),
            .answer(405), .answer(409),
        ], [image.digest, BlobDigest(of: [3])])
    func `is compared with what an immutable tag has`(reply: Reply, held: BlobDigest) async throws {
        let (error, _) = try await run({
            $0.method == "PUT" ? reply : .answer(200, ["Docker-Content-Digest": "\(held)"])
        }) {
            try await $0.putManifest(image, at: .tag("v1"), of: $1)
        }
        guard held != image.digest else { return #expect(error == nil) }
        #expect(error?.existingManifest == held && error?.isBroken == false)
        #expect(error?.description.contains("points to \(held) and can't be moved to \(image.digest)") == true)
    }

    @Test(arguments: [("the tag is immutable", true), ("no", false)])
    func `waits for a tag that is said to exist`(message: String, waits: Bool) async throws {
        let (error, _) = try await run({ [clock] request in
            if request.method == "PUT" { return rejection(400, "TAG_INVALID", message) }
            return clock.now.offset < .seconds(10)
                ? .answer(404) : .answer(200, ["Docker-Content-Digest": "\(image.digest)"])
        }) { try await $0.putManifest(image, at: .tag("v1"), of: $1) }
        #expect(error?.codes == (waits ? nil : ["TAG_INVALID"]) && clock.sleeps.isEmpty != waits)
    }

    @Test(arguments: [100, 200]) func `is waited for two minutes while it is scanned`(seconds: Int) async throws {
        let (error, _) = try await run({ [clock] request in
            guard clock.now.offset < .seconds(seconds) else { return .answer(200, [:], image.bytes) }
            return request.method == "HEAD" ? .answer(412) : rejection(412, "PROJECTPOLICYVIOLATION", "scan pending")
        }) { client, repository in
            let digest = try await client.manifestDigest(.tag("v1"), of: repository)
            #expect(digest == image.digest)
        }
        #expect(warnings.all.map { $0.contains("waiting up to 120 s") } == [true])
        #expect(error?.description.contains("scan pending") == (seconds > 120 ? true : nil))
        #expect(clock.now.offset <= .seconds(120))
    }

    @Test(arguments: [false, true]) func `is put in the form that the registry takes, which is found out once`(
        isOCIOnly: Bool
    ) async throws {
        let type = isOCIOnly ? MediaType.ociManifest : .dockerManifest
        var stored: [EncodedDocument] = []
        let (error, puts) = try await run({
            $0.headers["content-type"] == type.name ? .answer(201) : rejection(415, "MANIFEST_INVALID", "invalid")
        }) { client, repository in
            for _ in 0..<2 { stored.append(try await client.acceptedForm(of: image, in: repository)) }
            stored.append(try await client.putImage(image, at: .tag("v1"), of: repository))
        }
        #expect(error == nil)
        #expect(puts.map(\.path) == ["/v2/app/manifests/\(image.digest)", "/v2/app/manifests/v1"])
        #expect(stored.allSatisfy { $0.bytes == puts.last?.body && $0.mediaType == type })
        #expect(String(decoding: stored[0].bytes, as: UTF8.self).contains("vnd.docker") != isOCIOnly)
    }

    @Test func `that is rejected in both forms is not called damaged`() async throws {
        let (error, puts) = try await run({ _ in rejection(415, "MANIFEST_INVALID", "invalid") }) {
            try await $0.putImage(image, at: .tag("v1"), of: $1)
        }
        #expect(puts.count == 2 && error?.isBroken == false && error?.reason.contains("media type") == true)
    }
}

@Suite struct `A registry's error` {
    @Test(arguments: [
        (#""why""#, ": why"), (#"{"message":"no history","at":3}"#, ": at=3, message=no history"), ("null", ""),
        (#"[{"Action":"pull"},{"Action":"push"}]"#, ": Action=pull; Action=push"), ("{}", ""), (#""bad""#, ""),
        (#""a\u001b\nb""#, #": a\u{1b}\u{a}b"#),
        (#""\#(String(repeating: "x", count: 999))""#, ": \(String(repeating: "x", count: 300))…"),
        (String(repeating: "[", count: 100) + String(repeating: "]", count: 100), ""),
    ])
    func `shows its detail on one line`(detail: String, shown: String) {
        let body = #"{"errors":[{"code":"X","message":"bad","detail":\#(detail)}]}"#
        let error = Refusal(status: 400, body: Array(body.utf8)).error(Asked(what: "x", host: "r"))
        #expect(error.reason == "the registry rejected the request: X: bad" + shown)
    }
}
