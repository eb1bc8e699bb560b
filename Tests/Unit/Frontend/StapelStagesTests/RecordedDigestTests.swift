// Values that werf recorded in its own tests and logs. Those of its version 1.1 differ only in the cache format version.
import Digests
import Projects
import Stages
import Testing

@testable import StapelStages

let somewhere = ConfigLocation(file: "werf.yaml", line: 1)

struct RecordedDigestTests {
    private static let commit = "6f7900edaed382c6b5142ece10c9695146f564d8"
    private static let nothingMatched = DependencyChecksum(werf: JoinedHash.sha256([]), exact: BlobDigest(of: []))

    private static var image: StapelImage {
        var image = StapelImage(name: "", base: .external("alpine"), location: somewhere)
        image.fromCacheVersion = "test"
        image.builderCacheVersion = "test"
        image.mounts = [
            StapelMount(source: .buildDirectory, to: "/build"), StapelMount(source: .temporaryDirectory, to: "/tmp"),
            StapelMount(source: .path("/tmp/test"), to: "/from"),
        ]
        var files = FileMapping(add: "/", to: "/app")
        files.owner = "user"
        files.group = "group"
        files.includePaths = ["a", "b", "c"]
        files.excludePaths = ["a/a", "a/b", "a/c"]
        image.git = [GitMapping(files: files, location: somewhere)]
        for (stage, command) in zip(UserStage.allCases, ["date", "true", "date", "true"]) {
            image.scripts[stage] = StageScript(commands: [command], cacheVersion: "test", location: somewhere)
        }
        var docker = DockerDirectives(location: somewhere)
        docker.volumes = ["volume"]
        docker.expose = ["80"]
        docker.environment = ["test": "test"]
        docker.labels = ["test": "test"]
        docker.command.text = "cmd"
        docker.entrypoint.text = "cmd"
        docker.workingDirectory = "/root"
        docker.user = "test"
        docker.healthcheck = "CMD true"
        image.docker = docker
        return image
    }

    private static func user(_ kind: StageKind, of image: StapelImage = image) throws -> StageDraft {
        .user(kind, try #require(kind.userStage), of: image, dependencies: [nothingMatched])
    }

    /// werf 1.1 hashed imports in another way.
    private static func imports(_ kind: StageKind, _ hex: String) throws -> StageDraft {
        var draft = StageDraft(kind, text: "", at: somewhere)
        draft.inputsHash = try #require(BlobDigest(hex: hex))
        return draft
    }

    private static func chain(_ drafts: [StageDraft]) -> [Stage] {
        var stages: [Stage] = []
        for draft in drafts {
            let below = stages.last.map { ($0, StageIndex(image: 0, number: stages.count - 1), [String: String]?.none) }
            stages.append(
                draft.stage(
                    of: "", platform: nil, below: below,
                    commits: [(image.git[0].parametersHash, MappingCommit(id: commit))]))
        }
        return stages
    }

    private static func digests(_ stages: [Stage], version: String) -> [String] {
        var digests: [String] = []
        for rule in stages.map(\.rule) {
            let below = digests.last.map { [$0, rule.previousCommits.map(JoinedHash.sha256) ?? ""] } ?? []
            digests.append(JoinedHash.sha3([version, rule.keyword, rule.inputsHash?.hex ?? ""] + below))
        }
        return digests
    }

    private static func named(_ stages: [Stage]) -> [StageDigest] {
        var namer = DigestMachine()
        let events = stages.enumerated().map { DigestMachine.Event.added(StageIndex(image: 0, number: $0), $1.rule) }
        return namer.step(events).map { if case .named(_, let digest) = $0 { digest } else { fatalError() } }
    }

    @Test func everyKindOfStageHasTheRecordedDigest() throws {
        let image = Self.image
        #expect(image.git[0].parametersHash == "e1e84d6984e36c9cdbf2812cdb0be661a76b47e2f9f7a83759cf8a0beba8cb93")
        let stages = try Self.chain([
            .from(image), Self.user(.beforeInstall),
            Self.imports(
                .dependenciesBeforeInstall, "aa18c3631e76d75d1925e0cd592c06417b39eb760cd72429123117af5594c413"),
            .gitArchive(of: image, areFiles: [false]), Self.user(.install), Self.user(.beforeSetup), Self.user(.setup),
            Self.imports(.dependenciesAfterSetup, "1c4cdd0a482067b46964e6d1cb85e751f0747e74726ab583686ba89488347a6b"),
            .dockerInstructions(#require(image.docker)),
        ])
        #expect(
            Self.digests(stages, version: "1.1") == [
                "4c102ca0d0645f3ba5def446ddebeeec76adffe91264b678507037bd",
                "4dbbb84d19fcda50b578576c221d14e1b296a2e0437dd44356b4f86f",
                "a83bed392f696e0c6e2f15014706f93aa1a60bacfa52935bd6a22887",
                "417f06df5f1434365e23943f8bc75b6fc8117f48fc124631ceed3c26",
                "c91779d2713c9cb4f7559d0b6356968ee0de1e026849269db10ff16b",
                "b60efd01e74f1567e427dadadd8f7ab8afa593e6979417864ede004e",
                "2bd3f896c6c0081261961ee72631e4042b983ec8ddde05bcdb6c3b29",
                "f94feaa781d594c2e33c450f85527704e8f0395bb3ad8b02ad892bdf",
                "5b472b016aa6d05fea9e8b7e8410a43cadfd7832db522fb14460a688",
            ])
        #expect(Self.named(stages).map(\.hex) == Self.digests(stages, version: DigestFormat.version))
    }

    @Test func anAnsibleTaskCountsAsItsJSON() throws {
        var image = Self.image
        image.builder = .ansible
        image.scripts[.beforeInstall]?.commands = [#"{"shell":"date"}"#]
        let stages = try Self.chain([.from(image), Self.user(.beforeInstall, of: image)])
        #expect(stages[1].rule.inputsHash?.hex == "b915a4126901f67b15c28e3cae2a2525070544c52c87c4806d473aac1194936d")
        #expect(Self.digests(stages, version: "1.1")[1] == "9898ed1d8b3867bb8ef3de46e39caebbef110beefaac2ad992642204")
    }

    @Test func aBaseOfTheProjectCountsByItsContentDigest() {
        let base = SourceImage(
            reference: "repo:tag", stageID: "tag",
            contentDigest: "42c680666dffbcd6c24d1aa9c81d66923fdc96ff9c9ff7bf1fa1e4f8")
        let stages = Self.chain([.from(StapelImage(name: "app", base: .image("base"), location: somewhere), base: base)]
        )
        #expect(Self.named(stages).map(\.hex) == ["354325ddad116c70ee4f03a9ebfed524d25971448467fb68426e043e"])
    }

    @Test func scratch() {
        let draft = StageDraft.from(StapelImage(name: "app", base: .scratch, location: somewhere))
        #expect(draft.inputsHash.hex == "5a9cb6b54ea56d52a69891af8c21afb73d3841611bbabb5d7c61312d81e6e041")
    }

    @Test func dependencies() {
        let one = "ONE_REPO:796e905d0cc975e718b3f8b3ea0199ea4d52668ecc12c4dbf85a136d-1638863657513"
        let two = "TWO_REPO:bc6db8dde5c051349b85dbb8f858f4c80a519a17723d2c67dc9f890c-1643039584147"
        let values: [(Dependency.ImportType, String)] = [
            (.imageName, "NAME"), (.imageRepo, "REPO"), (.imageTag, "TAG"), (.imageID, "ID"), (.imageDigest, "DIGEST"),
        ]
        let all = [(one, "IMAGE_ONE_", 3), (two, "TWO_", 5), (one, "ONE_", 5)].map { reference, prefix, count in
            let imports = values.prefix(count).map { StapelDependency.Import(type: $0, targetEnv: prefix + $1) }
            return (
                StapelDependency(image: "", position: .afterSetup, imports: imports),
                SourceImage(reference: reference, stageID: "", contentDigest: "")
            )
        }
        let draft = StageDraft.dependencies(.dependenciesAfterSetup, of: Self.image, imports: [], dependencies: all)
        #expect(draft.inputsHash.hex == "62b956afc89d0918164545c6336ecbcf3d29415cb42724368c6d331439bee956")
    }

    /// Computed by werf's formula, not recorded.
    @Test func aUserStageWithoutGitPassesOnTheHashOfNoCommits() throws {
        let stage = try Self.user(.install).stage(of: "", platform: nil, below: nil, commits: [])
        let digest = StageDigest(of: ["any"])
        #expect(
            DigestFormat.content(of: digest, rule: stage.rule, commits: stage.commits(chosen: nil))
                == StageDigest(of: ["1.2", "install-content", "", digest.hex, JoinedHash.sha256([])]))
    }
}
