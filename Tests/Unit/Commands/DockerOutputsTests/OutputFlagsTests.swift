// The meanings of the output flags, and what is refused before a build.
import CommandSupport
import Images
import Layers
import Publishing
import Stages
import SystemPackage
import Testing

@testable import DockerOutputs

@Suite struct `Output flags` {
    private func flags(_ outputs: [String], _ change: (inout OutputFlags) -> Void = { _ in }) -> OutputFlags {
        var flags = OutputFlags()
        flags.outputs = outputs
        change(&flags)
        return flags
    }

    private func request(
        _ outputs: String..., platforms: [String] = ["linux/amd64"], change: (inout OutputFlags) -> Void = { _ in }
    ) throws -> OutputRequest {
        try OutputRequest(flags(outputs, change), platforms: platforms.map { try Platform($0) })
    }

    @Test func `have buildx's types and defaults`() throws {
        let files: [(String, BuildOutput.Destination)] = [
            ("out", .directory("out")), ("A=b", .directory("A=b")), ("-", .stream(.standardOutput)),
            ("type=tar", .stream(.standardOutput)), ("type=tar,dest=/dev/fd/63", .stream(.descriptor(63))),
            ("type=tar,dest=/dev/stdout", .stream(.standardOutput)),
            ("dest=x, TYPE =tar,dest=a=b", .stream(.file("a=b"))),
            (#"type=local,"dest=a,""b""""#, .directory(#"a,"b""#)),
        ]
        for (text, target) in files {
            let outputs = try request(text).outputs
            #expect(outputs.map(\.destination) == [target] && outputs.map(\.splitsPlatforms) == [nil])
            #expect(outputs.allSatisfy { $0.kind == ($0.directory == nil ? .tar : .local) })
        }
        let images: [(String, BuildOutput.Destination)] = [
            ("type=registry,name=a", .registry), ("type=image,name=a,push=true", .registry), ("type=image", .nowhere),
            ("type=docker", .daemon),
            ("type=docker,dest=-", .stream(.standardOutput)), ("type=docker,dest=f", .stream(.file("f"))),
            ("type=oci", .stream(.standardOutput)), ("type=oci,tar=false,dest=d", .directory("d")),
            ("type=docker,tar=false,dest=d", .directory("d")),
        ]
        for (text, target) in images {
            let outputs = try request(text).outputs
            let kind: BuildOutput.Kind =
                text.hasPrefix("type=docker") ? .docker : text.hasPrefix("type=oci") ? .oci : .image
            #expect(outputs.map(\.destination) == [target] && outputs.map(\.kind) == [kind])
        }
    }

    @Test(arguments: [
        ("a,b", "has no value"), ("dest=a,name=b", "has no type"), ("type=zip", "type=zip is unknown"),
        ("type=tar,\"dest=a", "not valid CSV"), ("type=local", "add dest="), ("type=local,dest=-", "add dest="),
        ("type=oci,tar=false", "add dest="), ("type=oci,tar=maybe", "not a boolean"),
        ("type=registry,name=a:1,push-by-digest=true", "a:1 has one"),
        ("type=image,dest=a", "writes no file"), ("type=oci,push=true", "can't be pushed"),
        ("type=docker,context=other", "DOCKER_CONTEXT"), ("type=registry", "without a name"),
        ("type=image,name=A/B", "--output name"), ("type=oci,compression=xz", "compression=xz is not supported"),
        ("type=oci,compression=estargz", "use gzip or zstd"), ("type=registry,name=a,push=false", "always pushed"),
        ("type=oci,compression-level=x", "not a number"), ("type=oci,annotation-top.a=b", "level \"top\" is unknown"),
        ("type=oci,oci-mediatypes=false,annotation.a=b", "needs OCI media types"),
        ("type=oci,annotation-index.a=b", "has no index"), ("type=oci,annotation[linux/arm64].a=b", "is not built"),
    ])
    func `refuse an output`(text: String, reason: String) {
        #expect(#expect(throws: UsageError.self) { try request(text) }?.description.contains(reason) == true)
    }

    @Test(arguments: [
        ("key", "expected [LEVELS:]"), ("=v", "has no key"), ("manifest,:k=v", "is unknown"),
        ("manifest[linux:k=v", "no valid platform"), ("index[linux/amd64]:k=v", "belongs to no platform"),
    ])
    func `refuse an annotation`(text: String, reason: String) {
        let error = #expect(throws: UsageError.self) { try request { $0.annotations = [text] } }
        #expect(error?.description.contains(reason) == true)
    }

    @Test func `refuse what does not go together`() async {
        let digest = "a@sha256:" + String(repeating: "0", count: 64)
        #expect(await failure { _ = try request { $0.tags = [digest] } }.contains("has a digest"))
        #expect(await failure { _ = try request { $0.push = true } }.contains("without a name"))
        #expect(await failure { _ = try request { $0.labels = ["=v"] } }.contains("has no key"))
        #expect(await failure { _ = try request("-", "type=oci") }.contains("written to standard output"))
        #expect(await failure { _ = try request("out") { $0.imageIDFile = "id" } }.contains("needs an image"))
        let error = await failure { _ = try request(platforms: ["linux/amd64", "linux/arm64"]) { $0.load = true } }
        #expect(error.contains("take one platform"))
    }

    @Test func `add an output for push and load only where there is none`() throws {
        let change: (inout OutputFlags) -> Void = {
            $0.push = true
            $0.load = true
            $0.tags = ["a", "a:latest"]
        }
        #expect(
            try request("out", change: change).outputs.map(\.destination) == [.directory("out"), .registry, .daemon])
        let merged = try request("type=docker", "type=image,name=b,compression=zstd", change: change)
        #expect(merged.outputs.map(\.destination) == [.daemon, .registry])
        #expect(merged.outputs.last?.image.names.map(\.text) == ["a"])
        #expect(merged.outputs.last?.image.compression == CompressionSetting(.zstd, level: 3))
        #expect(merged.warnings == ["--output name=b is ignored, since --tag names the image"])
    }

    @Test func `warn of a result that goes nowhere, and of a level that is too high`() throws {
        #expect(try request().warnings.joined().contains("build cache only"))
        #expect(try request("type=image").warnings.joined().contains("build cache only"))
        #expect(try request("type=local,dest=a,name=b").warnings == [])
        #expect(try request("type=cacheonly").warnings == [])
        #expect(try request("type=docker,compression=uncompressed").warnings.joined().contains("is ignored"))
        #expect(try request("type=oci,compression=zstd,compression-level=23").warnings.joined().contains("22 is used"))
    }

    @Test func `give provenance only on request`() async throws {
        #expect(try request("type=oci").outputs.map(\.hasProvenance) == [false])
        for (text, isWanted) in [("true", true), ("mode=min", true), ("0", false), ("disabled=true", false)] {
            #expect(try request("type=oci") { $0.provenance = text }.outputs.map(\.hasProvenance) == [isWanted])
        }
        #expect(try request { $0.attestations = ["type=provenance,builder-id=ci"] }.build.provenance?.builderID == "ci")
        for (text, reason) in [
            ("mode=min", "expected type="), ("type=other", "provenance or sbom"),
        ] {
            #expect(await failure { _ = try request { $0.attestations = [text] } }.contains(reason))
        }
    }

    @Test func `refuse an attestation that is given twice`() async {
        let problem = await failure {
            _ = try request { $0.attestations = ["type=provenance,mode=min", "type=provenance,mode=max"] }
        }
        #expect(problem.contains("the attestation provenance is given twice"))
    }

    @Test func `name a scanner`() throws {
        #expect(try request { $0.sbom = "true" }.build.scanner?.image == "docker/buildkit-syft-scanner:stable-1")
        let scanner = try request { $0.sbom = #"Generator=r.test/s,"Kinds=a,b""# }.build.scanner
        #expect(scanner == SBOMScanner(image: "r.test/s", parameters: ["Kinds": "a,b"]))
    }

    @Test func `name the repositories and the build`() throws {
        let plan = try OutputPlan(
            flags([#"type=registry,"name=r.test/a/app:1,r.test/a/app:2,r.test/b""#]), platforms: [])
        #expect(plan.pushRepositories.map(\.description) == ["r.test/a/app", "r.test/b"])
        #expect(plan.displayName == "app" && !plan.usesStandardOutput)
    }

    @Test func `are checked against the host`() async throws {
        let images = try BuiltImages()
        try images.put("dir/file", "")
        let root = images.root
        for (output, reason) in [
            ("type=tar,dest=\(root)/dir", "is a directory"), ("\(root)/dir/file", "is not a directory"),
            ("type=tar,dest=\(root)/dir/file/t", "Not a directory"),
            ("type=oci,tar=false,dest=\(root)/dir", "not an OCI layout"), ("-", "terminal"),
            ("type=tar,dest=/dev/fd/999999", "was not opened"),
        ] {
            #expect(await failure { try DestinationChecks.run(request(output), isTerminal: true) }.contains(reason))
        }
        let missing = flags([]) { $0.imageIDFile = root + "/missing/id" }
        #expect(await failure { _ = try OutputPlan(missing, platforms: []) }.contains("does not exist"))
        #expect(await failure { _ = try DockerLoader(program: "weft-no-such-program") }.contains("not in PATH"))
        _ = try OutputPlan(
            flags(["type=tar,dest=\(root)/new/t", "type=image"]) { $0.imageIDFile = root + "/dir/file" }, platforms: [])
        #expect(try images.names("dir") == [] && images.status("new") == nil)
    }
}
