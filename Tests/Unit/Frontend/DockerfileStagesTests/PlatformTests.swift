// Dockerfiles that are built for another platform than the host's.
import Digests
import DockerfileStages
import Images
import Stages
import Testing

@Suite struct Platforms {
    private static let amd64 = Platform(os: "linux", architecture: "amd64")
    private static let arm64 = Platform(os: "linux", architecture: "arm64")
    private static let armv7 = Platform(os: "linux", architecture: "arm")

    private static let cross = """
        FROM --platform=$BUILDPLATFORM base AS build
        RUN prepare
        ARG TARGETARCH
        RUN compile
        FROM base
        COPY --from=build /out /out
        RUN check
        """

    private func recipe(_ text: String, for target: Platform, staged: Bool = false) throws -> ImageRecipe {
        let plain = try DockerfileStagesTests.recipe(text, staged: staged)
        return ImageRecipe(
            image: plain.image, dockerfile: plain.dockerfile,
            platforms: ImagePlatforms(target: target, build: Self.amd64, isExplicit: true))
    }

    /// `base` has every platform, and `only-amd64` one.
    private func lowered(_ text: String, for target: Platform, staged: Bool = false) throws -> LoweredImage {
        let recipe = try recipe(text, for: target, staged: staged)
        var bases: [BaseName: BaseImage] = [:]
        for name in try DockerfileLowering.missingBases(recipe, known: [:]) {
            bases[name] = try base(name.name) {
                $0.platform = name.name == "only-amd64" ? Self.amd64 : name.platform ?? target
            }
        }
        return try lower(recipe, bases: bases)
    }

    private func runStages(_ image: LoweredImage) -> [Stage] { image.stages.filter { $0.work.process != nil } }

    @Test func `arguments name the target and the build platform`() throws {
        let text = "FROM base\nARG TARGETPLATFORM TARGETARCH TARGETVARIANT BUILDPLATFORM BUILDARCH BUILDVARIANT\nRUN x"
        #expect(
            try lowered(text, for: Self.armv7).runs()[0].environment.dropFirst() == [
                "TARGETPLATFORM=linux/arm/v7", "TARGETARCH=arm", "TARGETVARIANT=v7", "BUILDPLATFORM=linux/amd64",
                "BUILDARCH=amd64", "BUILDVARIANT=",
            ])
    }

    @Test func `one name is resolved for each platform that asks for it`() throws {
        let missing = try DockerfileLowering.missingBases(recipe(Self.cross, for: Self.arm64), known: [:])
        #expect(missing == [BaseName("base", platform: Self.amd64), "base"])
        #expect(try DockerfileLowering.missingBases(recipe(Self.cross, for: Self.amd64), known: [:]) == ["base"])
    }

    @Test(arguments: [false, true]) func `steps have the platform of their stage`(staged: Bool) throws {
        let expected = [Self.amd64, Self.amd64, Self.arm64]
        #expect(try runStages(lowered(Self.cross, for: Self.arm64, staged: staged)).map(\.programPlatform) == expected)
        let runs = try DockerfileLowering.runs(recipe(Self.cross, for: Self.arm64, staged: staged))
        #expect(runs.map(\.platform) == expected)
        #expect(runs.map(\.place) == ["Dockerfile:2:1", "Dockerfile:4:1", "Dockerfile:7:1"])
    }

    @Test func `targets share the steps of a cross build until one reads the target`() throws {
        let rules = try [Self.amd64, Self.arm64].map { try runStages(lowered(Self.cross, for: $0)).map(\.rule) }
        #expect(zip(rules[0], rules[1]).map { $0 == $1 } == [true, false, false])
    }

    @Test func `a stage on another stage has the platform of that one`() throws {
        let text = "FROM --platform=linux/arm/v7 base AS a\nFROM --platform=linux/amd64 a\nRUN x"
        #expect(try runStages(lowered(text, for: Self.arm64)).map(\.programPlatform) == [Self.armv7])
    }

    @Test func `the record of a staged image has the platform of FROM`() throws {
        let records = try ["linux/amd64", "linux/arm64", "linux/arm/v7"].map {
            try lowered("FROM --platform=\($0) base\nRUN x", for: Self.arm64, staged: true).stages[1].selection.inputs
        }
        #expect(Set(records).count == 3)
    }

    @Test(arguments: ["FROM only-amd64\nENV A=1", "FROM --platform=$TARGETPLATFORM only-amd64 AS a\nFROM a\nENV A=1"])
    func `a base without the platform cannot become the image`(text: String) throws {
        let error = #expect(throws: StagingError.self) { try lowered(text, for: Self.arm64) }
        let expected =
            "Dockerfile:1:1: the image is built for linux/arm64, but its base only-amd64 exists only for linux/amd64"
        #expect(error.map { "\($0)".hasPrefix(expected) } == true)
    }

    @Test func `a base without the platform supplies files, and runs its own programs`() throws {
        let text = "FROM only-amd64 AS a\nRUN x\nFROM base\nCOPY --from=a /x /x\nCOPY --from=only-amd64 /y /y\nRUN y"
        #expect(try runStages(lowered(text, for: Self.arm64)).map(\.programPlatform) == [Self.amd64, Self.arm64])
    }

    @Test func `a build for the host alone takes its base as it is`() throws {
        let arm = try base("arm") { $0.platform = Self.arm64 }
        let image = try lower(DockerfileStagesTests.recipe("FROM arm\nRUN x"), bases: ["arm": arm])
        #expect(runStages(image).map(\.programPlatform) == [Self.amd64])
    }
}
