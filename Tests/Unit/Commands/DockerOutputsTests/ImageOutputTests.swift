// Archives and layouts of images, and what the metadata says of them.
import Digests
import Foundation
import Glibc
import Images
import Linux
import Stages
import Testing

@testable import DockerOutputs
@testable import Layers

@Suite struct `An image output` {
    /// An OCI layout, read from a tar.
    private struct Layout {
        let files: [String: [UInt8]]

        init(_ archive: [UInt8]) throws {
            files = Dictionary(uniqueKeysWithValues: try TarFile.all(in: archive).map { ($0.path, $0.bytes) })
        }

        func blob(_ descriptor: Descriptor) throws -> [UInt8] {
            let bytes = try #require(files["blobs/sha256/" + descriptor.digest.hex])
            #expect(BlobDigest(of: bytes) == descriptor.digest && bytes.count == descriptor.size)
            return bytes
        }

        /// From index.json unless `descriptor` names a blob.
        func index(_ descriptor: Descriptor? = nil) throws -> ManifestIndex {
            try Self.index(descriptor.map(blob) ?? #require(files["index.json"]))
        }

        static func index(_ bytes: [UInt8]) throws -> ManifestIndex {
            guard case .index(let index) = try ManifestDocument(bytes, contentType: nil) else { throw WrongDocument() }
            return index
        }

        func image(_ descriptor: Descriptor? = nil) throws -> (manifest: Manifest, config: ImageConfig) {
            let bytes = try blob(descriptor ?? #require(try index().manifests.first))
            guard case .image(let manifest) = try ManifestDocument(bytes, contentType: nil) else {
                throw WrongDocument()
            }
            return (manifest, try ImageConfig(blob(manifest.config)))
        }
    }

    private struct WrongDocument: Error {}

    private let images: BuiltImages

    init() throws { images = try BuiltImages() }

    private func json(_ bytes: [UInt8]?) throws -> Any { try JSONSerialization.jsonObject(with: Data(bytes ?? [])) }

    @Test func `for Docker has every name, and the digests of the metadata`() async throws {
        let written = try await images.write(images.stage([[.file("a")]]), to: "type=docker,dest=@/sub/image.tar") {
            $0.tags = ["app", "example.com/team/app:1"]
            $0.imageIDFile = images.root + "/id"
            $0.metadataFile = images.root + "/meta"
        }
        let layout = try Layout(images.bytes("sub/image.tar"))
        let (entries, manifest) = (try layout.index().manifests, try layout.image().manifest)
        let names = ["docker.io/library/app:latest", "example.com/team/app:1"]
        #expect(entries.map { $0.annotations["io.containerd.image.name"] } == names)
        #expect(manifest.mediaType == .dockerManifest)
        let docker = try #require((try json(layout.files["manifest.json"]) as? [[String: Any]])?.first)
        #expect(docker["RepoTags"] as? [String] == ["app:latest", "example.com/team/app:1"])
        #expect(docker["Config"] as? String == "blobs/sha256/" + manifest.config.digest.hex)
        #expect(try (docker["Layers"] as? [String])?.map { layout.files[$0] } == manifest.layers.map(layout.blob))
        let id = manifest.config.digest.description
        #expect(try written.imageID == id && images.text("id") == id)
        let metadata = try #require(try json(images.bytes("meta")) as? [String: Any])
        #expect(metadata["containerimage.config.digest"] as? String == id)
        #expect(metadata["containerimage.digest"] as? String == entries[0].digest.description)
        #expect((metadata["containerimage.descriptor"] as? [String: Any])?["size"] as? Int == Int(entries[0].size))
        #expect(metadata["image.name"] as? String == names.joined(separator: ","))
    }

    @Test func `loses the input record and no other label`() async throws {
        let record = try images.stage([[.file("a")]], labels: ["weft.input-record": "1", "werf.io/a": "b", "k": "old"])
        try await images.write(record, to: "type=oci,dest=@/t") { $0.labels = ["k=a=b", "bare", "werf=mine"] }
        let labels = try Layout(images.bytes("t")).image().config.config.labels
        #expect(labels == ["werf.io/a": "b", "k": "a=b", "bare": "", "werf": "mine"])
    }

    @Test(arguments: [false, true])
    func `gets the source date above its base, whatever labels it inherited`(rewrites: Bool) async throws {
        let record = try images.stage(
            [[.file("base")], [.file("own")]], baseCount: 1, labels: ["werf-version": "v2.0.0"])
        try await images.write(record, to: "type=oci,dest=@/t,rewrite-timestamp=\(rewrites)", sourceDate: 60)
        let layout = try Layout(images.bytes("t"))
        let (manifest, config) = try layout.image()
        #expect(config.created == "1970-01-01T00:01:00Z")
        #expect(config.history.map(\.created) == [BuiltImages.baseCreated, config.created])
        let times = try manifest.layers.flatMap { try TarFile.all(in: layout.blob($0)) }.map(\.entry.modified.seconds)
        #expect(times == [TarFile.time, rewrites ? 60 : TarFile.time])
    }

    @Test func `of several platforms has each annotation at its level`() async throws {
        let record = images.index(
            try images.stage([[.file("a")]]), try images.stage([[.file("a")]], platform: "linux/arm64"))
        let written = try await images.write(record, to: "type=oci,dest=@/t,annotation-index-descriptor.top=1") {
            $0.annotations = ["manifest[linux/arm64]:m=arm", "m=all", "index,manifest-descriptor:both=2"]
        }
        let layout = try Layout(images.bytes("t"))
        let top = try #require(try layout.index().manifests.first)
        let index = try layout.index(top)
        #expect(top.annotations == ["top": "1"] && index.annotations == ["both": "2"])
        #expect(index.manifests.map(\.annotations) == [["both": "2"], ["both": "2"]])
        #expect(try index.manifests.map { try layout.image($0).manifest.annotations } == [["m": "all"], ["m": "arm"]])
        #expect(written.imageID == top.digest.description && layout.files["manifest.json"] == nil)
    }

    @Test func `has OCI's media types where annotations or zstd need them`() async throws {
        let record = try images.stage([[.file("a")]])
        try await images.write(
            record, to: "type=docker,dest=@/a,annotation.k=v", "type=docker,dest=@/z,compression=zstd",
            "type=oci,dest=@/d,oci-mediatypes=false")
        let types = try ["a", "z", "d"].flatMap {
            try Layout(images.bytes($0)).image().manifest.layers.map(\.mediaType)
        }
        #expect(types == [.ociLayerGzip, .ociLayerZstd, .dockerLayerGzip])
    }

    @Test(arguments: ["", ",force-compression=false", ",force-compression=true"])
    func `keeps the blobs of its base unless compression is forced`(force: String) async throws {
        let image = try images.stage([[.file("base")], [.file("own")]], baseCount: 1)
        try await images.write(image, to: "type=oci,dest=@/t,compression=zstd" + force)
        let layers = try Layout(images.bytes("t")).image().manifest.layers
        #expect(layers.map(\.mediaType) == [force.hasSuffix("true") ? .ociLayerZstd : .ociLayerGzip, .ociLayerZstd])
        #expect((layers[0].digest == image[0].base?.manifest.layers[0].digest) == !force.hasSuffix("true"))
    }

    @Test func `in a directory replaces only its own tags`() async throws {
        for (text, name) in [("1", ",name=a:one"), ("2", ""), ("3", ",name=a:one")] {
            try await images.write(images.stage([[.file("a", text)]]), to: "type=oci,tar=false,dest=@/x/layout" + name)
        }
        let entries = try Layout.index(images.bytes("x/layout/index.json")).manifests
        #expect(entries.map { $0.annotations["org.opencontainers.image.ref.name"] } == ["latest", "one"])
        #expect(try images.names("x/layout/blobs/sha256").count == 9)
    }

    @Test func `is piped to docker load, whose complaint is repeated`() async throws {
        signal(SIGPIPE, SIG_IGN)
        let bytes = [UInt8](repeating: 7, count: 1 << 20)
        func load(_ script: String) async -> String {
            await failure {
                try images.put("docker", "#!/bin/sh\n\(script)\n", mode: 0o755)
                try await unsafe DockerLoader(program: images.root + "/docker").load { sink in
                    try unsafe bytes.withUnsafeBytes { try unsafe sink($0) }
                }
            }
        }
        #expect(await load("test \"$*\" = load && cat > \(images.root)/got") == "")
        #expect(try images.bytes("got") == bytes)
        let refusal = await load("echo no daemon >&2; exit 3")
        #expect(refusal.contains("code 3") && refusal.hasSuffix("no daemon"))
        #expect(await load("true").contains("before it had read"))
    }
}
