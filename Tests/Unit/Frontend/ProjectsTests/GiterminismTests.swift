// werf-giterminism.yaml: what it allows, and its mistakes.
import Testing

@testable import Projects

@Suite struct `The giterminism file` {
    static let text = """
        giterminismConfigVersion: 1
        cli: { allowCustomTags: true }
        config:
          allowUncommitted: yes
          allowUncommittedTemplates: [".werf/**/*.tmpl"]
          goTemplateRendering:
            allowEnvVariables: [NAME, /CI_.*/, "/A|B/"]
            allowUncommittedFiles: ["data/*.json"]
          secrets: { allowEnvVariables: [TOKEN], allowFiles: [~/.npmrc, secrets], allowValueIds: [id1] }
          stapel:
            allowFromLatest: true
            git: { allowBranch: true }
            mount: { allowBuildDir: true, allowFromPaths: [/var/cache] }
          dockerfile:
            allowUncommitted: [Dockerfile]
            allowUncommittedDockerignoreFiles: [.dockerignore]
            allowContextAddFiles: ["dist/**", "a/*/c", "{x,y}.txt", "d[0-9]"]
        helm: { allowUncommittedFiles: [.helm] }
        includes: { allowIncludesUpdate: true }
        """

    /// werf's command line takes a name of nothing, too.
    @Test func `need not be there, whatever it is called`() throws {
        #expect(try read(meta) { $0.giterminismPath = "nope.yaml" }.name == "shop")
        let text = "# {{ env \"NAME\" }}\n\(meta)"
        let files = ["werf-giterminism.yaml": Self.text]
        #expect(problem(text, files) { $0.giterminismPath = "nope.yaml" }.contains("allowEnvVariables of nope.yaml"))
    }

    @Test func `allows what it names`() throws {
        let rules = try Giterminism(text: Self.text, file: "werf-giterminism.yaml")
        #expect(
            rules.allowsCustomTags && rules.allowsUncommittedConfig && rules.allowsFromLatest && rules.allowsGitBranch)
        #expect(rules.allowsMountOfBuildDirectory && rules.allowsIncludesUpdate)
        #expect(rules.allowsUncommittedTemplate(".werf/a/b.tmpl") && !rules.allowsUncommittedTemplate("x.tmpl"))
        #expect(
            rules.allowsUncommittedTemplateFile("data/x.json") && !rules.allowsUncommittedTemplateFile("data/a/x.json"))
        #expect(rules.allowsUncommittedDockerfile("Dockerfile") && !rules.allowsUncommittedDockerfile("a/Dockerfile"))
        #expect(rules.allowsUncommittedIgnoreFile(".dockerignore"))
        #expect(rules.allowsUncommittedHelmFile(".helm/templates/x.yaml"))
        #expect(rules.allowsMount(fromPath: "/var/cache/apt") && !rules.allowsMount(fromPath: "/var"))
        #expect(rules.allowsSecretEnvironmentVariable("TOKEN") && !rules.allowsSecretEnvironmentVariable("TOKE"))
        #expect(rules.allowsSecretValue("id1") && !rules.allowsSecretValue("id2"))
        #expect(rules.allowsSecretFile("~/.npmrc", home: "/h", base: "/p"))
        #expect(rules.allowsSecretFile("/p/secrets/x", home: "/h", base: "/p"))
        #expect(!rules.allowsSecretFile("/h/.ssh", home: "/h", base: "/p"))
        #expect(!rules.allowsSecretFile("secrets/../.ssh", home: "/h", base: "/p"))
    }

    @Test(arguments: [
        ("NAME", true), ("NAMES", false), ("CI_JOB", true), ("XCI_NAME", false), ("CI_", true),
        // werf searches for `^A|B$`: the anchors bind to one alternative each.
        ("A", true), ("AX", true), ("XB", true), ("XAX", false), ("", false),
    ])
    func `matches names of environment variables as werf does`(_ name: String, _ allowed: Bool) throws {
        let rules = try Giterminism(text: Self.text, file: "werf-giterminism.yaml")
        #expect(rules.allowsEnvironmentVariable(name) == allowed)
    }

    @Test(arguments: [
        ("dist", true), ("dist/a/b", true), ("distx", false), ("a/b/c", true), ("a/b/c/d", true), ("a/b/d", false),
        ("x.txt", true), ("z.txt", false), ("d5", true), ("dx", false),
    ])
    func `matches paths and all below them`(_ path: String, _ allowed: Bool) throws {
        let rules = try Giterminism(text: Self.text, file: "werf-giterminism.yaml")
        #expect(rules.allowsContextAddFile(path) == allowed)
    }

    @Test func `allows nothing when it is absent`() {
        let rules = Giterminism()
        #expect(!rules.allowsCustomTags && !rules.allowsUncommittedConfig && !rules.allowsEnvironmentVariable("A"))
        #expect(!rules.allowsContextAddFile("a") && !rules.allowsSecretFile("a", home: nil, base: nil))
    }

    @Test(arguments: [
        Mistake("", "g.yaml:1: the file is empty"),
        Mistake("config: {}", "g.yaml:1:1: `giterminismConfigVersion` must be 1"),
        Mistake("giterminismConfigVersion: 2", "g.yaml:1:27: `giterminismConfigVersion` must be 1"),
        Mistake(
            "giterminismConfigVersion: 1\nconfig:\n  dockerfile: {allowContextAddFiles: a}",
            "g.yaml:3:38: `allowContextAddFiles` in `dockerfile` must be a list, not a string"),
        Mistake(
            "giterminismConfigVersion: 1\nconfig:\n  dockerfile: {allowContextAddFiles: ['a[']}",
            "g.yaml:3:39: `a[` is not a valid glob"),
        Mistake(
            "giterminismConfigVersion: 1\nconfig:\n  goTemplateRendering: {allowEnvVariables: ['/(/']}",
            "g.yaml:3:45: `/(/` is not a regular expression"),
        Mistake(
            "giterminismConfigVersion: 1\ncli: {allowCustomTags: 1}",
            "g.yaml:2:24: `allowCustomTags` in `cli` must be true or false"),
        Mistake(
            "giterminismConfigVersion: 1\nconfig: {secrets: {allowFiles: [{}]}}",
            "g.yaml:2:33: `allowFiles` must be a list of strings"),
        Mistake("giterminismConfigVersion: 1\nhelm: []", "g.yaml:2:7: `helm` must be a mapping, not a list"),
    ])
    func `names its mistakes with their lines`(_ mistake: Mistake) {
        let error = #expect(throws: ConfigError.self) { try Giterminism(text: mistake.text, file: "g.yaml") }
        #expect(error?.description.hasPrefix(mistake.expected) == true, "\(error?.description ?? "")")
    }

    @Test(arguments: [
        Mistake(
            "giterminismConfigVersion: 1\nconfg: {}",
            "g.yaml:2:1: unknown key `confg` in the giterminism file is ignored. Did you mean `config`?"),
        Mistake(
            "giterminismConfigVersion: 1\nconfig:\n  allowUncommited: true",
            "g.yaml:3:3: unknown key `allowUncommited` in `config` is ignored. Did you mean `allowUncommitted`?"),
        Mistake(
            "giterminismConfigVersion: 1\nconfig:\n  dockerfile: {allowContextAddFile: [a]}",
            "g.yaml:3:16: unknown key `allowContextAddFile` in `dockerfile` is ignored. Did you mean `allowContextAddFiles`?"
        ),
        Mistake(
            "giterminismConfigVersion: 1\ncli: {allowCustomTags: true}\ncli: {}",
            "g.yaml:2:1: the key `cli` is set again below; this value is ignored."),
        Mistake(
            "giterminismConfigVersion: 1\n---\nconfig: {allowUncommitted: true}",
            "g.yaml:2: only the first document is read; the rest is ignored."),
    ])
    func `warns of what werf ignores, which allows nothing`(_ mistake: Mistake) throws {
        let rules = try Giterminism(text: mistake.text, file: "g.yaml")
        #expect(rules.warnings.map(\.description) == [mistake.expected])
        #expect(!rules.allowsCustomTags && !rules.allowsUncommittedConfig && !rules.allowsContextAddFile("a"))
    }

    @Test func `reads the keys beside those that it ignores`() throws {
        let text = "giterminismConfigVersion: 1.0\na: 1\ncli: {b: 1, allowCustomTags: no, allowCustomTags: yes}\n---\n"
        let rules = try Giterminism(text: text, file: "g.yaml")
        #expect(rules.allowsCustomTags && rules.warnings.count == 3)
        #expect(try Giterminism(text: Self.text, file: "g.yaml").warnings.isEmpty)
    }
}

@Suite struct `Globs of the configuration` {
    @Test(arguments: [
        ("a", "a/b/c", true), ("a/*", "a", true), ("a*/**", "a", true), ("./a//b", "a/b", true), ("/a/*", "/a/b", true),
        ("a}", "a}", true), ("{a,b/c}", "b/c/d", true), ("a", "ab", false), ("*.yaml", "a/b.yaml", false),
    ])
    func `stand for all below what they name`(glob: String, path: String, isMatch: Bool) throws {
        #expect(try #require(PathGlob(glob)).matches(path) == isMatch)
    }
}
