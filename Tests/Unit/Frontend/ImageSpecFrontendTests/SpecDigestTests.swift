// The digest and the record of an `imageSpec` stage. The recorded values are from a debug log of werf's own imageSpec
// test (werf/werf, pull request 7288).
import Digests
import Projects
import Stages
import Testing

@testable import ImageSpecFrontend

@Suite struct `The digest of an imageSpec stage` {
    private static let global = """
        {author: globalAuthor, clearHistory: true,
          config: {labels: {global_label: yes}, removeLabels: [remove_global_label]}}
        """
    private static let baseContent = "42c680666dffbcd6c24d1aa9c81d66923fdc96ff9c9ff7bf1fa1e4f8"

    private func rule(of spec: String, global: String = "~") throws -> DigestRule {
        let specs = try ImageSpecs(of: project(spec, global: global).images, project: "shop")
        return try #require(specs.lastStages[0]).rule(on: StageIndex(image: 0, number: 0), platform: nil)
    }

    private func words(_ spec: String) throws -> [String] {
        try rule(of: spec).inputs.flatMap(\.words).map(DigestMachine().text)
    }

    @Test func `has the inputs that werf 3.17.2 asserts`() throws {
        let spec = """
            {author: golden-author, clearHistory: true, config: {cmd: [serve, --port, '8080'], entrypoint: [/entrypoint.sh],
              env: {PATH: /usr/bin, MODE: prod}, expose: ['9090', '8080'], labels: {tier: backend, app: golden},
              stopSignal: SIGTERM, user: app, volumes: [/logs, /data], workingDir: /srv,
              removeLabels: [drop-me, '/^tmp-.*$/'], removeVolumes: [/cache], removeEnv: [DEBUG],
              keepEssentialWerfLabels: true, clearCmd: true, clearUser: true}}
            """
        #expect(
            try JoinedHash.sha256(words(spec)) == "f52490db7374f492f490d6b47fb86c014dd4b490c32f3ee1e7dfc1093e66f153")
    }

    @Test func `ends in the annotations as Go writes them, if there are any`() throws {
        #expect(try words("{manifest: {annotations: {}}}") == words("{}"))
        let json = #"{"B":"1","a":"\u003c\"","b":""}"#
        #expect(
            try words(#"{manifest: {annotations: {b: '', a: '<"', B: 1}}}"#) == words("{}") + [
                "manifestAnnotations", json,
            ])
    }

    @Test(arguments: [("gzip", "gzip"), ("gzip, level: 9", "gzip"), ("zstd", "zstd"), ("none", "none")])
    func `has the format of the compression and not its level`(keys: String, format: String) throws {
        let key = "\ncompression: {format: \(keys)}"
        #expect(try words("{}" + key) == words("{}") + ["compression", format])
        #expect(try words("~" + key) == ["compression", format])
    }

    /// The log has the digest of the stage below and not its inputs, so the test adds that digest itself.
    @Test func `is werf's for the project's spec alone`() throws {
        let rule = try rule(of: "~", global: Self.global)
        let inputs = JoinedHash.sha256(rule.inputs.flatMap(\.words).map(DigestMachine().text))
        #expect(inputs == "18334e36e0b8d8a8ee27b6a58274a767375532f8174734a9295eb3d5193c68e4")
        let below = "b47558a406c3a7cd462480112b49d7bdd7b7fca01cfce68cceb5e1b3"
        let digest = StageDigest(of: [DigestFormat.version, rule.keyword, inputs, below, ""])
        #expect(digest.hex == "47bfefe8d9d3db2e7b13e7683968600505276675c6f7aabc5ec65e9b")
        #expect(DigestFormat.content(of: digest, rule: rule).hex == Self.baseContent)
    }

    private static let clean = """
        {config: {removeVolumes: [/home/remove/me, /home/app/data], removeEnv: ['/.*/'], removeLabels: ['/.*/'],
          expose: [''], clearCmd: true, clearEntrypoint: true, clearUser: true, clearWorkingDir: true,
          clearWerfLabels: true}}
        """
    private static let basic = """
        {author: testauthor, config: {cmd: [/bin/sh], entrypoint: [test],
          env: {PATH: '${PATH}:/add/path', ADD_ANOTHER: me, ADD: me}, expose: ['99'],
          healthcheck: {test: ['curl -f http://localhost/ || exit 1'], interval: 30, retries: 3}, labels: {test: yes},
          stopSignal: SIGINT, user: testuser, volumes: [/test/volume, /second/test/volume], workingDir: /test/work,
          removeLabels: [pleaseremove, '/^remove.*/', '/^werf.*/'], removeVolumes: [/home/remove/me],
          removeEnv: [REMOVE, '/^APP_.*/'], keepEssentialWerfLabels: true}}
        """

    /// Below them is the `from` stage of a Stapel image, whose one input is the content digest of its base.
    @Test(arguments: [
        ("{config: {entrypoint: [/bin/test]}}", "bc131c114cfac71aa6f6955fb39ded18c708880c13e4523d454f968f"),
        (clean, "3f061017f610eb59fc19e5f18609be876f123bec688671cd9df155ab"),
        (basic, "86aa744ca4cf0cab41b12998339a7097cf577f74c8afd4aacb35ab95"),
    ])
    func `is werf's for a merged spec`(spec: String, recorded: String) throws {
        let (below, top) = (StageIndex(image: 0, number: 0), StageIndex(image: 0, number: 1))
        let from = DigestRule(
            platform: nil, keyword: "from", inputs: [DigestRuleInput("base", words: [.text(Self.baseContent)])])
        let rule = try rule(of: spec, global: Self.global)
        var namer = DigestMachine()
        _ = namer.step([.added(below, from), .added(top, rule)])
        #expect(namer.digest(of: below) == "354325ddad116c70ee4f03a9ebfed524d25971448467fb68426e043e")
        #expect(namer.digest(of: top) == recorded)
    }

    @Test(arguments: [
        ("cmd: [a b]", "cmd: [a, b]"), ("entrypoint: [a b]", "entrypoint: [a, b]"), ("cmd: []", "cmd: ~"),
        ("entrypoint: []", "entrypoint: ['']"), ("expose: []", "expose: ~"), ("env: {80: 81}", "expose: [80, 81]"),
        ("healthcheck: {test: [a b]}", "healthcheck: {test: [a, b]}"), ("removeEnv: [A]", "removeLabels: [A]"),
        ("removeVolumes: [A]", "removeLabels: [A]"), ("labels: {a: 'b:::c:::d'}", "labels: {a: b, c: d}"),
    ])
    func `leaves out differences that the record has`(one: String, other: String) throws {
        let plans = try [one, other].map { try plan("{config: {\($0)}}") }
        let digests = plans.map { JoinedHash.sha256($0.spec.digestInputs.flatMap(\.words).map(DigestMachine().text)) }
        #expect(digests[0] == digests[1])
        #expect(plans[0].inputs(below: "") != plans[1].inputs(below: ""))
    }

    @Test func `has a record that covers the image's name only where a label uses it`() throws {
        func inputs(_ value: String, _ name: String) throws -> BlobDigest {
            try plan("{config: {labels: {a: '\(value)'}}}", name: name).inputs(below: "")
        }
        #expect(try inputs("%image%", "web") != inputs("%image%", "api"))
        #expect(try inputs("%project%", "web") == inputs("%project%", "api"))
    }

    @Test func `has a record that ignores the order of mappings and sets`() throws {
        let one = try plan("{config: {env: {A: 1, B: 2}, volumes: [/a, /b], expose: [1, 2]}}")
        let other = try plan("{config: {expose: [2, 1], volumes: [/b, /a], env: {B: 2, A: 1}}}")
        #expect(one.inputs(below: "") == other.inputs(below: ""))
    }
}
