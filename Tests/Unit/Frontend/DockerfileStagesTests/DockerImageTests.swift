// Images of `weft docker build`: named contexts, SSH ids, and the name of the whole image.
import Digests
import DockerfileStages
import Images
import Projects
import Stages
import Testing

@Suite struct `An image of docker build` {
    private let inputs = DockerInputs(
        contexts: ["files": .directory("files"), "old": .image("new:2"), "none": .image("scratch")],
        ssh: [SSHSource(id: "a", paths: ["/a"]), SSHSource(id: "b", paths: ["/b"])])

    private func lowered(_ text: String, bases: [BaseName: BaseImage] = [:]) throws -> LoweredImage {
        try lower(recipe(text, sshAgent: "agent", docker: inputs), bases: bases)
    }

    /// The bases, and the contexts that steps read.
    private func reads(_ text: String) throws -> [String] {
        try lowered(text).stages.flatMap { stage in
            if case .base(let base) = stage.work {
                [base.reference.text]
            } else {
                stage.work.sourceKeys.map { "\($0)" }
            }
        }
    }

    private func digest(_ text: String, bases: [BaseName: BaseImage] = [:]) throws -> StageDigest? {
        let image = try lowered(text, bases: bases)
        let title = StageTitle(image: "app", name: "dockerfile", text: "", place: "")
        let stages =
            image.stages + [image.dockerImage(titled: title, for: Platform(os: "linux", architecture: "amd64"))]
        var namer = DigestMachine()
        let events = stages.enumerated().map { DigestMachine.Event.added(StageIndex(image: 0, number: $0), $1.rule) }
        for case .named(let index, let digest) in namer.step(events) where index.number == image.stages.count {
            return digest
        }
        return nil
    }

    @Test(arguments: [
        ("FROM old\nCOPY a /", ["new:2", "a"]),
        ("FROM docker.io/library/old:latest\nCOPY a /", ["new:2", "a"]),
        ("FROM old:1\nCOPY a /", ["old:1", "a"]),
        ("FROM files\nCOPY a /", [". of files", "a"]),
        ("FROM none\nCOPY --from=files a /\nCOPY --from=old b /", ["new:2", "a of files"]),
        ("FROM scratch\nRUN --mount=from=files,source=d,target=/m --mount=target=/n x", ["d of files", "."]),
        ("FROM x AS files\nCOPY z /\nFROM scratch\nCOPY --from=files a /", ["a of files"]),
        ("FROM x AS files\nCOPY z /\nFROM scratch\nCOPY --from=0 a /", ["a of files"]),
        ("FROM x AS old\nCOPY z /\nONBUILD COPY y /\nFROM old\nCOPY a /", ["new:2", "a"]),
        ("FROM scratch\nCOPY <<EOF /a\ntext\nEOF", []),
    ])
    func `reads its named contexts in the place of images and stages`(text: String, expected: [String]) throws {
        #expect(try reads(text) == expected)
    }

    @Test func `mounts the agents that were given, and no other`() throws {
        let mounts = ["a", "b", "default"].map { "--mount=type=ssh,id=\($0)" }.joined(separator: " ")
        #expect(try lowered("FROM scratch\nRUN \(mounts) x").stages.flatMap(\.work.mounts).count == 2)
    }

    @Test func `is named by its steps, its config, its history and its base`() throws {
        let texts = [
            "FROM b\nCOPY a /", "FROM b\nCOPY a /x", "FROM b\nCOPY ./a /", "FROM b\nCOPY a /\nCMD x",
            "FROM b\nCOPY a /\nCMD y", "FROM b\nLABEL k=1\nCOPY --link a /", "FROM b\nLABEL k=2\nCOPY --link a /",
            "FROM b\nRUN --mount=type=tmpfs,target=/1 x\nCOPY --link a /",
            "FROM b\nRUN --mount=type=tmpfs,target=/2 x\nCOPY --link a /",
        ]
        let moved = try digest(texts[0], bases: ["b": base("b") { $0.config.labels["moved"] = "yes" }])
        let digests = try texts.map { try digest($0) } + [moved]
        #expect(Set(digests.compactMap { $0 }).count == texts.count + 1)
        #expect(try digest("# note\n\nFROM b\nCOPY a /") == digests[0])
    }
}

@Suite struct `A cached scan` {
    /// A RUN whose layer was evicted may install other packages when it runs again.
    @Test(arguments: [false, true])
    func `counts only for the layers that it read`(isImageCached: Bool) throws {
        var inputs = DockerInputs(contexts: [:], ssh: [])
        inputs.scanner = SBOMScanner(image: "scanner", parameters: [:])
        let scanner = try base("scanner") { $0.config.command = ["scan"] }
        let lowered = try lower(recipe("FROM scratch\nRUN install", docker: inputs), bases: ["scanner": scanner])
        let layer = LayerID(diffID: BlobDigest(of: [1]), byteCount: 1)
        var chains = LayerChains()
        for (number, stage) in lowered.stages.enumerated() {
            chains.begin(stage)
            if isImageCached, number == lowered.last.number { chains.add(layer) }
        }
        #expect(chains.fits(StepRecord(layer: nil, on: .anything, reading: [layer.diffID])) == isImageCached)
    }
}
