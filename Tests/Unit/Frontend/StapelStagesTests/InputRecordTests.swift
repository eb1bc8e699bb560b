// Configurations that differ and have one digest in werf must have different input records.
import Digests
import Projects
import Stages
import StapelStages
import Testing

struct InputRecordTests {
    private let image = StapelImage(name: "app", base: .image("base"), location: somewhere)

    private func expectSameDigestAndOtherRecord(_ drafts: [StageDraft], at line: SourceLocation = #_sourceLocation) {
        let stages = drafts.map { $0.stage(of: "app", platform: nil, below: nil, commits: []) }
        #expect(Set(drafts.map(\.inputsHash)).count == 1, sourceLocation: line)
        #expect(Set(stages.map(\.selection.inputs)).count == drafts.count, sourceLocation: line)
        let above = stages.map {
            StageDraft.dockerInstructions(DockerDirectives(location: somewhere))
                .stage(of: "app", platform: nil, below: ($0, StageIndex(image: 0, number: 0), nil), commits: [])
        }
        #expect(Set(above.map(\.selection.inputs)).count == drafts.count, sourceLocation: line)
    }

    @Test func commandsThatContainTheSeparator() {
        expectSameDigestAndOtherRecord(
            [["echo a:::echo b"], ["echo a", "echo b"]].map { commands in
                var image = image
                image.scripts[.install] = StageScript(commands: commands, location: somewhere)
                return .user(.install, .install, of: image, dependencies: [])
            })
    }

    @Test func globsThatJoinToOneTextAndAFileThatBecomesADirectory() {
        expectSameDigestAndOtherRecord(
            [(["ab"], false), (["a", "b"], false), (["ab"], true)].map { globs, isFile in
                var (image, files) = (image, FileMapping(add: "/src", to: "/app"))
                files.includePaths = globs
                image.git = [GitMapping(files: files, location: somewhere)]
                return .gitArchive(of: image, areFiles: [isFile])
            })
    }

    @Test func variantsOfTheBase() {
        expectSameDigestAndOtherRecord(
            ["a-1", "a-2"].map { .from(image, base: SourceImage(reference: $0, stageID: $0, contentDigest: "c")) })
    }

    @Test func importedFilesWithOtherModes() {
        let item = StapelImport(
            source: .image("base"), position: .afterSetup, files: FileMapping(add: "/a", to: "/a"), location: somewhere)
        expectSameDigestAndOtherRecord(
            [1, 2].map { (mode: UInt8) in
                let checksum = ImportChecksum(werf: "md5", exact: BlobDigest(of: [mode]))
                let resolved = ResolvedImport(item, source: SourceImage(external: "a:1"), checksum: checksum)
                return .dependencies(.dependenciesAfterSetup, of: image, imports: [resolved], dependencies: [])
            })
    }

    @Test func aVariableThatBecomesALabel() {
        var (variable, label) = (DockerDirectives(location: somewhere), DockerDirectives(location: somewhere))
        variable.environment = ["a": "b"]
        label.labels = ["a": "b"]
        expectSameDigestAndOtherRecord([.dockerInstructions(variable), .dockerInstructions(label)])
    }
}
