// Checks how a project's version of werf is found, and what it changes in the images.
import Projects
import Testing

struct WerfVersionTests {
    private static let stapel = "image: app\nfrom: base:1\n"
    private static let dockerfile = "image: app\ndockerfile: Dockerfile\n"

    @Test(arguments: [
        "# werf-version: 3\n", "#werf-version=3\n", "# Werf-Version : \"3\"\r\n", "## WERF_VERSION: v3.17.2, for CI\n",
        "--- # werf-version: 3\n", "# A comment.\n\n# werf-version: 3\n# werf-version: 3.15\n",
    ])
    func `a comment states it`(comment: String) throws {
        let project = try read(comment + meta + Self.dockerfile)
        #expect(project.werfVersion == .three && project.isWerfVersionStated)
        #expect(try read(comment + meta + Self.dockerfile) { $0.werfVersion = .two }.werfVersion == .two)
    }

    @Test func `other comments and scripts state nothing`() throws {
        let script = "shell:\n  install: |\n    # werf-version: 2\n"
        let project = try read("# werf version: see the pipeline.\n" + meta + Self.stapel + script)
        #expect(project.werfVersion == .undecided && !project.isWerfVersionStated)
    }

    @Test func `a wrong comment is an error`() {
        #expect(problem("\n# werf-version: 4\n" + meta).hasPrefix("werf.yaml:2: `4` is not a version"))
        #expect(
            problem("# werf-version: 2\n" + meta + "# werf-version: 3").hasPrefix("werf.yaml:5: line 1 states another"))
    }

    @Test(arguments: [
        "artifact: app\nfrom: base:1", stapel + "docker: {USER: a}", stapel + "ansible: {}",
        stapel + "disableGitAfterPatch: false",
        "image: ~\nfrom: base:1", "image: app\nfrom: base", "image: app\nfrom: app", stapel + "fromImage: base:1",
        "image: _app\nfrom: base:1", "image: a//b\nfrom: base:1", "image: scratch\nfrom: base:1",
        stapel + "git: [{to: /a/}]",
        stapel + "import: [{from: 'b:1', add: /a, stage: install, after: setup}]",
        stapel
            + "---\nimage: b\ndockerfile: D\ndependencies: [{image: app, imports: [{type: ImageID, targetBuildArg: A}]}]",
    ])
    func `keys of werf 2 decide`(section: String) throws {
        #expect(try read(meta + section).werfVersion == .two)
    }

    @Test(arguments: [
        dockerfile + "compression: {format: zstd}", stapel + "imageSpec: {manifest: {annotations: {a: 1}}}",
        "image: g++\ncontext: a\ndockerfile: ../Dockerfile",
        stapel + "import: [{from: 'a:1', add: /a, after: setup}, {from: 'b:1', add: /a, after: setup}]",
    ])
    func `keys of werf 3 decide`(section: String) throws {
        #expect(try read(meta + section).werfVersion == .three)
        #expect(try read(meta + section + "\n---\nartifact: old\nfrom: base:1").werfVersion == .undecided)
    }

    /// The last argument has the patterns of install, beforeSetup and setup.
    @Test(arguments: [
        ("{}", ["**/*", "**/*", "**/*"]), ("{install: a}", ["a", "**/*", "**/*"]), ("{setup: a}", ["", "", "a"]),
        ("{beforeSetup: []}", ["", "", "**/*"]), ("{install: a, setup: ~}", ["a", "**/*", "**/*"]),
        ("{install: [], beforeSetup: [], setup: []}", ["", "", ""]),
    ])
    func `stages after the last declared one depend on all files`(declared: String, expected: [String]) throws {
        let text =
            meta + Self.stapel
            + "git: [{to: /a, stageDependencies: \(declared)}]\nshell: {install: a, beforeSetup: b, setup: c}"
        func patterns(_ version: WerfVersion?) throws -> [String] {
            let mapping = try read(text) { $0.werfVersion = version }.images[0].stapel?.git[0]
            return [UserStage.install, .beforeSetup, .setup].map { mapping?.stageDependencies[$0]?.joined() ?? "" }
        }
        #expect(try patterns(.three) == expected && patterns(nil) == expected)
        #expect(try patterns(.two) == expected.map { $0 == "**/*" ? "" : $0 })
        let project = try read(text)
        let difference = try project.versionDifference(in: project.images, files: ProjectFileSet(all: MemoryFiles([:])))
        #expect(difference?.location.line == (expected.contains("**/*") ? 6 : nil))
        #expect(try project.versionDifference(in: [], files: ProjectFileSet(all: MemoryFiles([:]))) == nil)
    }

    @Test(arguments: [
        ([String](), RepoHistory.open), (["weft-0.5.0", "dev"], .open), (["weft-0.10.1"], .open),
        (["weft-0.5.0", "weft-0.4.0"], .earlyWeft(release: "0.4.0")), (["weft-0.4.0", "v3.17.2", "v2.88.1"], .open),
        (["weft-0.1.0", "v2.88.1", "v3.15.0"], .werf2(release: "v2.88.1")), (["v1.2.335"], .werf2(release: "v1.2.335")),
    ])
    func `the newest stage of werf decides for a repo`(publishers: [String], expected: RepoHistory) {
        #expect(RepoHistory(publishers: publishers) == expected)
    }
}
