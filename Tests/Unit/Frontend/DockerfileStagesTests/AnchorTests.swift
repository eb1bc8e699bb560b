// Compares the anchors of Dockerfile images with the values that the tests of werf 3.17.2 assert.
import Digests
import Dockerfiles
import Images
import Projects
import Stages
import Testing

@testable import DockerfileStages

private struct Checksums: AnchorContext {
    /// Nil answers with the sources that were asked for.
    var checksum: String?

    func unstagedChecksum(sources: [String]) -> String { checksum ?? sources.joined(separator: ",") }
    func stagedChecksum(globs: [String]) -> String { unstagedChecksum(sources: globs) }
    func stagedChecksum(parentsOf globs: [String]) -> String { "parents " + unstagedChecksum(sources: globs) }
    func stagedChecksum(paths: [String]) -> String { unstagedChecksum(sources: paths) }
    func contentName(patterns: [String]) -> String { "weft's own" }
}

private func anchor(
    _ recipe: ImageRecipe, checksum: String? = nil, host: String = "amd64", isHostDefault: Bool = true
) throws -> AnchorInputs {
    var anchor = AnchorInputs(
        platform: Images.Platform(os: "linux", architecture: host), isHostDefault: isHostDefault, compression: nil)
    try anchor.add(recipe, names: Checksums(checksum: checksum))
    return anchor
}

private func texts(_ inputs: [DigestRuleInput]) -> [String] {
    inputs.flatMap(\.words).compactMap { if case .text(let text) = $0 { text } else { nil } }
}

private func unstagedWords(_ recipe: ImageRecipe, checksum: String? = nil) throws -> [String] {
    let references = try StageReferences(recipe, arguments: GlobalArguments(recipe))
    return texts(try UnstagedDigest.inputs(recipe, references, names: Checksums(checksum: checksum), isAnchor: true))
}

/// Returns the hash of the last stage of a staged image. werf's tests hash the contents of files in place of a checksum.
private func stagedHash(_ instruction: String, files: [String] = []) throws -> String? {
    let anchor = try anchor(recipe("FROM alpine\n" + instruction, staged: true), checksum: JoinedHash.sha256(files))
    return texts(anchor.inputs).last?.split(separator: ":").last.map(String.init)
}

struct RecordedAnchorTests {
    private static let copyAll = "FROM alpine\nCOPY . /app\n"

    /// The checksums are those of the five contexts of test/legacy_e2e/suites/build/dockerfile_image/context_test.go.
    @Test(arguments: [
        (
            "41a87e8182ae4e04866815a18bc060968c4d1304996336f22b879abfb4adfba6",
            "a45160918db32bb8a3fceaec25159d140574bbe6c3f4a214647b44fe",
            "3798a9fa1e719af302ba0e550dbb94395f1183c6e7973ffd8c2b1a0b"
        ),
        (
            "9318a9a3c30c29b9cb503c96556088846efef59621e18bcd51f1786a1b81741c",
            "28b0d21a1dd22968e57734e27592675557933ad6879f273727a98648",
            "bf82c40575b2cdab81e33bab0f8ee2c17c1efa247abba8cfb57363c2"
        ),
        (
            "ff48945d90b958b5cfc8980d45f5387304ca960a0497ab55726d840a903273b6",
            "6b382a442767e6f503a7e9703628f92e38892cc70659d2c914cb1b6a",
            "9d94c61e2e2df1916e46ec51aca6c12a02ba72e6e38155f0e56e0930"
        ),
        (
            "7f2f2d5382c61a0fb26d9b81c478cd66d32b70542176a93c19eed0a26127579f",
            "a7e9e9a5eac033be1360865a61e027935f6ec026fd2b94b4d5a9a2ea",
            "2569440d2af176823ad56327c6b299e53ad573172395740e2588b77c"
        ),
        (
            "72b0623be327975d6995a239e7d0d4171402aa643df57222602ee4e6a37480ae",
            "d82b81653d30282d0db62887613b55f53702dda3880e2bb1aef6fe91",
            "6062b687136dd3ea829d7b1dee986eac0564f8191a9452f1bcc3a2d4"
        ),
    ])
    func `whole anchors`(checksum: String, amd64: String, arm64: String) throws {
        #expect(try anchor(recipe(Self.copyAll), checksum: checksum).digest.hex == amd64)
        #expect(try anchor(recipe(Self.copyAll), checksum: checksum, host: "arm64").digest.hex == arm64)
        #expect(try texts(anchor(recipe(Self.copyAll), host: "arm64", isHostDefault: false).inputs)[1] == "linux/arm64")
    }

    /// werf 3.7.2 and 3.6.1 lack the mark of git-lfs, and 3.3.1 also the cache version.
    @Test(arguments: [
        (
            "41a87e8182ae4e04866815a18bc060968c4d1304996336f22b879abfb4adfba6", 0,
            "920f48db420ef45668d33316713e2d105eb78ea7b9fcb1a36173b04e"
        ),
        (
            "bf4515e602fd67e021d054f5a1356d85a7845a58b8fa9bc43f2f850ad2dce2e8", 0,
            "44c6c1a7428c84ddbf4d963f12e49f1d3b22b563fc4c3e92bfd5f2f7"
        ),
        (
            "bf4515e602fd67e021d054f5a1356d85a7845a58b8fa9bc43f2f850ad2dce2e8", 1,
            "cfd0121a39722eb3a9f45e91ea0535ec121cb15128540fd4337d880d"
        ),
    ])
    func `earlier schemes have a subset of the inputs`(checksum: String, dropped: Int, recorded: String) throws {
        var anchor = AnchorInputs(
            platform: Images.Platform(os: "linux", architecture: "amd64"), isHostDefault: true, compression: nil)
        anchor.add(
            stage: "dockerfile", hash: JoinedHash.sha256(try unstagedWords(recipe(Self.copyAll), checksum: checksum)))
        #expect(StageDigest(of: Array(texts(anchor.inputs).dropFirst(dropped))).hex == recorded)
    }

    @Test func `inputs of unstaged images`() throws {
        func hash(_ recipe: ImageRecipe, tree: String = "") throws -> String {
            JoinedHash.sha256(try unstagedWords(recipe, checksum: JoinedHash.sha256([tree])) + [AnchorInputs.lfsMark])
        }
        let hello = "ARG BASE=alpine:latest\nFROM ${BASE}\nRUN echo hello\n"
        #expect(try hash(recipe(hello)) == "a72bb11e02d6c1fe6b27f7da25ce8aab93b0daf5f747a1176d23d78a8a70b29c")
        #expect(
            try hash(recipe(hello, args: ["BASE": "ubuntu:latest"]))
                == "603c1774c2be380583f4a82867f22ab8881151d9c3ffb724a48418548fc17658")
        #expect(
            try hash(recipe(hello, args: ["BASE": "centos:latest"]))
                == "088b32459d71b7d64fc7553f7f4e93b4c68f1b8fc89e7f258944333743c69ad0")
        #expect(
            try hash(recipe(hello, cacheVersion: "image-cache-version"))
                == "a5b64163d3563f09df25d9595092b23ec12dfa6af47b5db93729b137d50b6819")
        let tag = "796e905d0cc975e718b3f8b3ea0199ea4d52668ecc12c4dbf85a136d-1638863657513"
        let dependent = try recipe(
            """
            FROM alpine:latest
            ARG IMAGE_ONE_NAME
            ARG IMAGE_ONE_REPO
            ARG IMAGE_ONE_TAG
            RUN echo hello
            RUN echo {"name": "$IMAGE_ONE_NAME", "repo": "$IMAGE_ONE_REPO", "tag": "$IMAGE_ONE_TAG"} >> images.json
            """,
            dependencyArguments: [
                "IMAGE_ONE_NAME": "ONE_REPO:" + tag, "IMAGE_ONE_REPO": "ONE_REPO", "IMAGE_ONE_TAG": tag,
            ])
        #expect(try hash(dependent) == "6c35a67bea90301ea5e3597333797fcd4e524c2472ac45ad28e76f24bac17be3")
        let mounting = try recipe(
            """
            FROM alpnie:latest AS build
            WORKDIR /usr/local/test_project
            COPY . .
            RUN mkdir -p dist &&     cp -v main.py dist/prog.py
            FROM alpine:latest
            RUN --mount=type=bind,from=build,source=/usr/local/test_project/dist,target=/usr/test_project/dist \\
                cp -v /usr/test_project/dist/prog.py /usr/local/bin/prog
            """)
        #expect(
            try hash(mounting, tree: "9d8059842b6fde712c58315ca0ab4713d90761c0")
                == "5ba1cc3b688f4443fa48917fd7ac9528f3fde887d1f9e89945e9ba0673d16349")
        #expect(
            try hash(mounting, tree: "23a0884072c0d31b7c42dfaa7f0772cbfa33ec75")
                == "3b37d1ea006e26fc009e7251d605d3e6098850c04a47af06505e7cfd3b1c623d")
        let unset = try recipe(
            """
            FROM mcr.microsoft.com/dotnet/sdk:8.0
            RUN --mount=type=cache,target=/root/.nuget,uid=$APP_UID,sharing=$SHARING dotnet restore
            """)
        #expect(try hash(unset) == "ef2e8c5ffd542a5360f994fe861c2248a70b1141ab1b15976d390946feed79d3")
    }

    /// An anchor is computed before the base is read, so the test adds the base's digest itself.
    @Test(arguments: [
        ("", false, "", "8a54a5b1f4e60cfae40553461549416865ff5ee3531444285ddadb4eb8cb939d"),
        ("test-image-reference", false, "", "37478b120f37e3acfce89dc834fff808ed63e317e824316197bedbbbe513d0bf"),
        ("", true, "", "306fe2574cce78188720fc4341950df9f1fae8908854da6f7054f3c0c35aa132"),
        ("", false, "image-cache-version", "9de9441477c5d35efbc350204fe9b71ad80116bd17c77972ac34232fb23e7c0b"),
        (
            "test-image-reference", true, "image-cache-version",
            "05fc69b51fbf058a81c5822ba4c8d1aa952a75280a16654b03c02deb00a534bb"
        ),
    ])
    func `inputs of FROM`(reference: String, hasDigest: Bool, version: String, recorded: String) {
        var inputs = StagedInputs.from(reference, cacheVersion: version)
        if hasDigest { inputs.insert(.labelled("BaseImageRepoDigest", "test-image-repo-digest"), at: 1) }
        #expect(JoinedHash.sha256(texts(inputs)) == recorded)
    }

    @Test func `inputs of CMD`() throws {
        let words = ["/bin/bash", "-lec", "while true ; do date ; sleep 1 ; done"]
        #expect(try stagedHash("CMD \(words)") == "6c176ed20cfc341dc35111c329a50d33a672556432524e30fe77c794fd19a41f")
        // The shell form is one word, and words are joined by this separator.
        #expect(
            try stagedHash("CMD " + words.joined(separator: ":::"))
                == "1ba4c1cdfa5bce43a107e540d20c7d2655fcaeeba20e6b1f4feac2284a06f27a")
    }

    private static let worker = "package worker;"
    private static let xml = [String](repeating: #"<?xml version="1.0" encoding="UTF-8"?>"#, count: 2)
    private static let add = "ADD --chown=1000:1001 --chmod=0777 src"
    private static let instructions: [(String, [String], String)] = [
        (
            "ADD --chown=1000:1000 src /app", [worker],
            "79d3642e997030deb225e0414f0c2d0e3c6681cc036899aaba62895f7e2ac4e3"
        ),
        (
            "ADD --chown=1000:1001 src /app", [worker],
            "ccfda65ec4fa8667abe7a54b047a98158d122b39e224929dbb7c33ea466e7f5a"
        ),
        (add + " /app", [worker], "19e86e1145aecd554d7d492add3c6c6ed51b022279f059f6c8c54a4eac9d07f0"),
        (add + " pom.xml /app", [worker] + xml, "4d17db1e6926bbe9e4f7b70d18bb055b7735f6bfb6db35452524bde561e8b95f"),
        (
            add + " pom.xml /app", ["package worker2;"] + xml,
            "372ed0cb6fff0a58e087fa8bf19e1f62a146d3983ca4510c496c452db8a7080e"
        ),
        (
            add + " pom.xml /app2", ["package worker2;"] + xml,
            "825c66ecb926ed7897fc99f7686ed4fc2a7f8133d6a66860c8755772764d0293"
        ),
        (
            "COPY src/ doc/ /app", [worker, "# README.md"],
            "b37df6b6878045c3bf0e9972e4618d6157dfa06bec990a83e0a1881ec12621b1"
        ),
        (
            "COPY src/ doc/ /app", [worker, "# Documentation"],
            "88158fb775544cccd8bd1a345a89bda08434620dda37efe3867df077007602e1"
        ),
        ("COPY --from=base src/ doc/ /app", [], "c65e7b2d1c3a7614106b6eb061a6bf4712cf833817ce4e3b79d8af8de22c2ba0"),
        ("COPY --from=base src/ doc/ /app2", [], "d1898898971186720898055e0682e356ff9e53178b6ac7c629f255113c6b17a0"),
        (
            "COPY --from=base --chown=1000:1000 --chmod=0777 src/ doc/ /app2", [],
            "18a8898734bef3802598b82bff90e2fd8fe37e5b4806f269553e70f017374e35"
        ),
    ]

    @Test(arguments: instructions)
    func `inputs of ADD and COPY`(instruction: String, files: [String], recorded: String) throws {
        #expect(try stagedHash(instruction, files: files) == recorded)
    }
}

/// These expectations follow werf's source. None of werf's tests has them.
struct DerivedAnchorTests {
    private func dependent(_ text: String, staged: Bool = false) throws -> ImageRecipe {
        var recipe = try recipe(text, staged: staged, dependencyArguments: ["LIB": "repo:tag"])
        recipe.image.dependencies = [
            Dependency(image: "lib", imports: [.init(type: .imageName, targetBuildArg: "LIB")])
        ]
        return recipe
    }

    @Test func `an unstaged image has none of weft's additions`() throws {
        let text = """
            FROM alpine
            COPY a $UNSET /x/
            RUN --mount=source=a*,target=/a --mount=source=$UNSET,target=/b <<END
            true
            END
            """
        let words = try unstagedWords(recipe(text))
        #expect(words.count == 6 && words[2] == "." && words.suffix(2) == ["a\\*", "."])
    }

    @Test(arguments: [
        ("ARG LIB\nFROM $LIB\nRUN true", false, false), ("ARG LIB\nFROM $LIB\nRUN true", true, true),
        ("FROM alpine\nARG LIB", false, true), ("FROM alpine\nLABEL a=$LIB", true, true),
        ("FROM alpine\nLABEL a=b", true, false), ("FROM alpine\nCOPY <<END /a\n$LIB\nEND", false, true),
    ])
    func `a dependency's value counts where an instruction may see it`(text: String, staged: Bool, counts: Bool) throws
    {
        let words = texts(try anchor(dependent(text, staged: staged)).inputs)
        #expect(words.contains("dependencyArg:LIB:werf-dependency-lib-ImageName"))
        #expect(words.contains("dependencyValue:lib:ImageName:LIB::repo:tag") == counts)
    }

    @Test func `each stage of a staged image has an anchor of its own`() throws {
        func hash(_ words: String...) -> String { JoinedHash.sha256(words) }
        let text = "FROM alpine AS one\nFROM one\nARG A=1\nUSER $A$B\nFROM one\ncopy --from=1 --parents /a /b\n"
        let head = ["2.0", "linux/amd64"]
        let one = StageDigest(of: head + ["FROM:" + hash("BaseImageReference", "alpine")]).hex
        let onOne = ["baseImage:app/stage/one", "dependency:app/stage/one:" + one]
        let from = "FROM:" + hash("BaseImageReference", "")
        let second = StageDigest(of: head + onOne + [from, "USER:" + hash("User", "1$B")]).hex
        let copy = hash(
            "From", "1", "Sources", "/a", "Dest", "/b", "Chown", "", "Chmod", "", "ExpandedFrom", "1", "Parents", "true"
        )
        #expect(
            try texts(anchor(recipe(text, staged: true)).inputs) == head + onOne + [
                "dependency:app/stage1:" + second, from, "copy:" + copy,
            ])
    }

    @Test func `RUN has the table of the first pass, and none of weft's additions`() throws {
        let text = "FROM alpine\nENV B=$PATH\nRUN --mount=target=/in true\n"
        var recipe = try dependent(text, staged: true)
        recipe.image.addHost = ["host:10.0.0.1"]
        let mount = ["Type", "bind", "From", "", "Source", "", "Target", "/in", "ReadOnly", "true", "CacheID", ""]
        let words =
            ["Env", "B=$PATH", "LIB=werf-dependency-lib-ImageName", "Command", "true", "PrependShell", "true"]
            + ["Network", "default", "Security", "sandbox", "Mounts"] + mount + [
                "CacheSharing", "", "Required", "false",
            ]
        #expect(try texts(anchor(recipe).inputs).last == "RUN:" + JoinedHash.sha256(words))
    }
}
