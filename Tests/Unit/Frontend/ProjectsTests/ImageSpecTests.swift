// `imageSpec` of an image and of the project: reading, merging and errors. Sections begin on line 4.
import Projects
import Testing

@Suite struct `Reading imageSpec` {
    private static let image = "image: a\ndockerfile: D\n"
    private static let project = """
        configVersion: 1
        project: shop
        build:
          imageSpec:
            author: project
            clearHistory: true
            config: {labels: {a: project, b: project}, removeLabels: [x, z, z], keepEssentialWerfLabels: true}
        ---

        """

    @Test func `takes scalars as they are written and a null as empty`() throws {
        let text = "imageSpec: {config: {labels: {a: yes, b: 1.10, c: ~}, env: {D: 010}, cmd: [sleep, 5], user: 0}}"
        let spec = try #require(try readImage(Self.image + text)?.imageSpec)
        #expect(spec.labels == ["a": "yes", "b": "1.10", "c": ""])
        #expect(spec.env.mapValues(\.text) == ["D": "010"])
        #expect(spec.cmd == ["sleep", "5"])
        #expect(spec.user == "0")
        #expect(spec.location == ConfigLocation(file: "werf.yaml", line: 6))
    }

    @Test func `gives a spec for an empty mapping and none for a null`() throws {
        #expect(try readImage(Self.image + "imageSpec: {}")?.imageSpec != nil)
        #expect(try readImage(Self.image + "imageSpec:")?.imageSpec == nil)
    }

    @Test(arguments: ["startPeriod", "startperiod"])
    func `takes both spellings of the start period`(key: String) throws {
        let image = try readImage(Self.image + "imageSpec: {config: {healthcheck: {\(key): 7}}}")
        #expect(image?.imageSpec?.healthcheck?.startPeriod == 7)
    }

    @Test func `lets the project's author and labels win and unites the removals`() throws {
        let own = "imageSpec: {author: own, config: {labels: {a: own, c: own}, removeLabels: [x, x, w], user: u}}"
        let spec = try #require(try read(Self.project + Self.image + own).images.first?.imageSpec)
        #expect(spec.author == "project")
        #expect(spec.labels == ["a": "project", "b": "project", "c": "own"])
        #expect(spec.removeLabels.map(\.text) == ["x", "x", "w", "z"])
        #expect(spec.clearHistory && spec.keepEssentialWerfLabels)
        #expect(spec.user == "u")
    }

    @Test func `applies the project's spec to final images only`() throws {
        let images = """
            {image: final, dockerfile: D}
            ---
            {image: bare, dockerfile: D, final: false}
            ---
            {image: own, dockerfile: D, final: false, imageSpec: {author: own}}
            """
        #expect(try read(Self.project + images).images.map(\.imageSpec?.author) == ["project", nil, "own"])
        let skipped = try read(Self.project + images) { $0.skipsImageSpec = true }
        #expect(skipped.images.map(\.imageSpec) == [nil, nil, nil])
    }

    @Test(arguments: [
        Mistake("autor: x", "7:3: unknown key `autor` in `imageSpec`. Did you mean `author`?"),
        Mistake("labels: {}", "7:3: `labels` is not allowed in `imageSpec`. Move it under `config`."),
        Mistake("clearHistory: 1", "7:17: `clearHistory` in `imageSpec` must be true or false"),
        Mistake("config: {author: x}", "7:12: `author` is not allowed in `imageSpec.config`. Move it up"),
        Mistake("config: {workdir: x}", "7:12: unknown key `workdir` in `imageSpec.config`."),
        Mistake("config: {cmd: ls}", "7:17: `cmd` in `imageSpec.config` must be a list, not a string. Write `cmd: ["),
        Mistake("config: {cmd: [[ls]]}", "7:18: a value of `cmd` must be a string, not a list."),
        Mistake("config: {env: [A=b]}", "7:17: `env` in `imageSpec.config` must be a mapping, not a list."),
        Mistake("config: {env: {A=b: c}}", "7:18: the variable name `A=b` contains `=`."),
        Mistake("config: {labels: {'': c}}", "7:21: a name in `labels` can't be empty."),
        Mistake("config: {removeEnv: ['/(/']}", "7:24: `/(/` in `removeEnv` is not a regular expression"),
        Mistake("config: {healthcheck: {interval: 5s}}", "7:36: `interval` in `healthcheck` must be an integer from 0"),
        Mistake("config: {healthcheck: {retries: -1}}", "7:35: `retries` in `healthcheck` must be an integer from 0"),
        Mistake("config: {healthcheck: {timeout: 9999999999}}", "7:35: `timeout` in `healthcheck` must be an integer"),
        Mistake("config: {healthcheck: {tests: []}}", "7:26: unknown key `tests` in `healthcheck`."),
        Mistake(
            "config: {healthcheck: {startPeriod: 1, startperiod: 2}}",
            "7:55: `startPeriod` and `startperiod` are the same key."),
    ])
    func `names the place of a mistake`(mistake: Mistake) {
        let found = problem(meta + Self.image + "imageSpec:\n  " + mistake.text)
        #expect(found.hasPrefix("werf.yaml:" + mistake.expected), "\(found)")
    }
}
