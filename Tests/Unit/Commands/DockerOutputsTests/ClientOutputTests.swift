// The archives and directories that a remote client gets.
import Digests
import Foundation
import GoCompat
import Images
import Linux
import SystemPackage
import Testing

@testable import DockerOutputs

@Suite struct `A client's output` {
    private let images: BuiltImages
    private let client = RecordingClient()

    init() throws { images = try BuiltImages() }

    private func files(ofDelivery place: Int = 0) throws -> [String: [UInt8]] {
        let archive = try #require(client.deliveries.dropFirst(place).first).archive
        return Dictionary(uniqueKeysWithValues: try TarFile.all(in: archive).map { ($0.path, $0.bytes) })
    }

    private func blob(_ digest: String?) throws -> [UInt8] {
        try #require(try files()["blobs/sha256/" + (digest ?? "").dropFirst("sha256:".count)])
    }

    @Test func `is sent to its exporter, never to dest, and removed`() async throws {
        let (record, dest) = (try images.stage([[.file("a", "1")]]), images.root + "/dest")
        let written = try await images.send(
            record, to: client, exporter("tar", ["dest": dest]), exporter("docker", ["name": "app", "dest": dest]),
            exporter("local", ["dest": dest]), facts: buildFacts(defaultProvenance))
        try #require(client.deliveries.map(\.exporter) == [0, 1, 2])
        #expect(try files() == ["a": Array("1".utf8)] && images.status("dest") == nil)
        #expect(client.deliveries.allSatisfy { !FileManager.default.fileExists(atPath: $0.path.string) })
        let response = written.response
        #expect(client.deliveries[1].metadata == response && response["image.name"] == "docker.io/library/app:latest")
        let config = try jsonText(#require(try files(ofDelivery: 1)["manifest.json"]), "0", "Config")
        #expect(config?.replacing("blobs/sha256/", with: "sha256:") == response["containerimage.config.digest"])
        let descriptor = try #require(Base64.decode(lines: response["containerimage.descriptor"] ?? ""))
        #expect(try jsonText(descriptor, "digest") == response["containerimage.digest"])
    }

    @Test(arguments: [true, false]) func `has the attestation in its index`(isArtifact: Bool) async throws {
        let attributes = ["name": "app:1", "oci-artifact": "\(isArtifact)", "annotation-index.Key": "v"]
        let response = try await images.send(
            images.stage([[.file("a")]]), to: client, exporter("oci", attributes), facts: buildFacts(explicitProvenance)
        ).response
        #expect(response["containerimage.config.digest"] == nil)
        let index = try blob(response["containerimage.digest"])
        let image = try #require(try jsonText(index, "manifests", "0", "digest"))
        #expect(try jsonText(index, "annotations", "Key") == "v")
        #expect(try jsonText(index, "manifests", "1", "platform", "os") == "unknown")
        #expect(try jsonText(index, "manifests", "1", "annotations", "vnd.docker.reference.digest") == image)
        let manifest = try blob(jsonText(index, "manifests", "1", "digest"))
        #expect(try jsonText(manifest, "subject", "digest") == (isArtifact ? image : nil))
        let layer = try jsonText(manifest, "layers", "0", "digest")
        let config = try blob(jsonText(manifest, "config", "digest"))
        #expect(try jsonText(config, "rootfs", "diff_ids", "0") == (isArtifact ? nil : layer))
        #expect(try jsonText(blob(layer), "subject", "0", "name") == "pkg:docker/app@1?platform=linux%2Famd64")
        #expect(try jsonText(blob(layer), "subject", "0", "digest", "sha256") == String(image.dropFirst(7)))
    }

    @Test func `keeps modes and times in the directory of a platform`() async throws {
        let record = try images.stage([[.directory("d", mode: 0o555), .file("d/run", mode: 0o750)]])
        try await images.send(
            record, to: client, exporter("local"), exporter("local", ["source-date-epoch": "7"]),
            facts: buildFacts(["multi-platform": "true"]))
        #expect(
            client.deliveries.map { Array($0.listing.dropFirst()) }
                == [TarFile.time, 7].map {
                    ["linux_amd64/d 555 \($0)", "linux_amd64/d/run 750 \($0)"]
                })
    }

    @Test func `has provenance about its files`() async throws {
        let record = try images.stage([[.directory("d"), .file("d/a", "1"), .symlink("b", to: "d/a")]])
        try await images.send(record, to: client, exporter("local"), facts: buildFacts(explicitProvenance))
        let statement = try #require(client.deliveries.first?.texts["provenance.json"]).utf8
        #expect(try jsonText(statement, "subject", "0", "name") == "d/a")
        #expect(try jsonText(statement, "subject", "0", "digest", "sha256") == BlobDigest(of: Array("1".utf8)).hex)
        #expect(try jsonText(statement, "subject", "1", "name") == nil)
    }

    @Test func `is removed with closed directories when the client is gone`() async throws {
        let record = try images.stage([[.directory("d", mode: 0), .file("d/a", "1", mode: 0)]])
        let gone = RecordingClient(fails: true)
        await #expect(throws: RecordingClient.Gone.self) {
            try await images.send(record, to: gone, exporter("local"), facts: buildFacts())
        }
        let delivery = try #require(gone.deliveries.first)
        #expect(delivery.texts == ["d/a": "1"] && !FileManager.default.fileExists(atPath: delivery.path.string))
    }

    @Test func `is made readable only where its owner is kept out`() throws {
        try images.put("tree/closed", "", mode: 0o010)
        try images.put("tree/sub/open", "", mode: 0o444)
        #expect(try WrittenTree(FilePath(images.root + "/tree")).makeReadable() == 1)
        #expect(try ["closed", "sub/open"].map { try images.status("tree/" + $0)?.permissions } == [0o410, 0o444])
    }
}
