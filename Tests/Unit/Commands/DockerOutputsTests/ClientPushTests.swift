// A remote client's pushes, against the registry that Debian ships.
import Digests
import DockerOutputs
import Foundation
import Images
import Linux
import Registry
import SystemPackage
import TestSupport
import Testing

private let program = "/usr/bin/docker-registry"

@Suite(
    .tags(.io),
    .enabled(
        if: ProcessInfo.processInfo.environment["CI"] == "true"
            || FileManager.default.isExecutableFile(atPath: program),
        "docker-registry isn't installed (Debian package docker-registry)"))
struct `A client's push` {
    private let images: BuiltImages

    init() throws { images = try BuiltImages() }

    /// `body` gets the registry's host.
    private func withRegistry(_ body: (String) async throws -> Void) async throws {
        try images.put(
            "config.yml",
            "version: 0.1\nstorage: {filesystem: {rootdirectory: \(images.root)/data}}\nhttp: {addr: '127.0.0.1:0'}\n")
        let log = try FileDescriptor.open(
            FilePath(images.root + "/log"), .writeOnly, options: [.create, .append], permissions: .ownerReadWrite)
        let server = try ChildProcess(
            Command(user: program, ["serve", images.root + "/config.yml"]),
            output: .handle(Handle(owning: log.rawValue)),
            errors: nil)
        defer { server.end() }
        var host: Substring?
        try await waitUntil("docker-registry listens") {
            host = try images.text("log").firstMatch(of: /listening on (127\.0\.0\.1:\d+)/)?.1
            return host != nil
        }
        try await body(String(host ?? ""))
    }

    /// The lines of the access log that begin so, once `last` is among them.
    private func requests(_ start: String, after last: String) async throws -> [Substring] {
        try await waitUntil("the log has \(last)") { try images.text("log").contains("] \"" + last) }
        return try images.text("log").split(separator: "\n").filter { $0.contains("] \"" + start) }
    }

    private func manifest(_ name: String) async throws -> [UInt8] {
        let reference = try ImageReference(name)
        return try await images.registry.manifest(ManifestTarget(reference), of: reference.repository).bytes
    }

    @Test func `attests the manifest that was stored, with its placeholder layer`() async throws {
        try await withRegistry { host in
            let response = try await images.send(
                images.stage([]), to: RecordingClient(), exporter("image", ["push": "true", "name": "\(host)/app:1"]),
                facts: buildFacts(defaultProvenance)
            ).response
            let index = try await manifest("\(host)/app:1")
            #expect(response["containerimage.digest"] == BlobDigest(of: index).description)
            let image = try await manifest("\(host)/app@\(jsonText(index, "manifests", "0", "digest") ?? "")")
            let attestation = try await manifest("\(host)/app@\(jsonText(index, "manifests", "1", "digest") ?? "")")
            #expect(try jsonText(image, "layers", "0", "digest") != nil)
            let layer = try #require(BlobDigest(jsonText(attestation, "layers", "0", "digest") ?? ""))
            let statement = try images.bytes(
                "data/docker/registry/v2/blobs/sha256/\(layer.hex.prefix(2))/\(layer.hex)/data")
            #expect(try jsonText(statement, "subject", "0", "digest", "sha256") == BlobDigest(of: image).hex)
        }
    }

    @Test func `sends each blob once for all names, and mounts what an earlier build pushed`() async throws {
        try await withRegistry { host in
            let (base, client) = ([TarFile.file("base")], RecordingClient())
            try await images.send(
                images.stage([base]), to: client, exporter("image", ["push": "true", "name": "\(host)/base"]),
                facts: buildFacts())
            let names = "\(host)/app:1,\(host)/app:2,\(host)/copy:1"
            let response = try await images.send(
                images.stage([base, [.file("own")]]), to: client, exporter("image", ["push": "true", "name": names]),
                facts: buildFacts()
            ).response
            #expect(response["image.name"] == names)
            #expect(
                BlobDigest(of: try await manifest("\(host)/app:2")).description == response["containerimage.digest"])
            let last = "PUT /v2/copy/manifests/1"
            #expect(try await requests("HEAD /v2/app/blobs/", after: last).count == 3)
            // The own layer and the config; then only the config.
            #expect(try await requests("PUT /v2/app/blobs/", after: last).count == 2)
            #expect(try await requests("PUT /v2/copy/blobs/", after: last).count == 1)
        }
    }

    @Test(arguments: [[:], defaultProvenance]) func `by digest makes no tag`(options: [String: String]) async throws {
        try await withRegistry { host in
            let attributes = [
                "push": "true", "push-by-digest": "true", "name-canonical": "true", "name": "\(host)/app",
            ]
            let response = try await images.send(
                images.stage([[.file("a")]]), to: RecordingClient(), exporter("image", attributes),
                facts: buildFacts(options)
            ).response
            let stored = try await manifest("\(host)/app@\(response["containerimage.digest"] ?? "")")
            #expect(try jsonText(stored, "config", "digest") == response["containerimage.config.digest"])
            #expect(try images.names("data/docker/registry/v2/repositories/app/_manifests") == ["revisions"])
        }
    }
}
