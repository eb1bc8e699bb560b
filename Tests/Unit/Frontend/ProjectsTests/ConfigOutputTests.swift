// What `config render` and `config graph` print for a selection of images.
import Projects
import Testing

@Suite struct `The output of config commands` {
    private static let sections = [
        "# two\nimage: [z, '1']\ndockerfile: D\nfinal: false\n",
        "image: app\ndockerfile: D\ndependencies: [{from: z}, {image: '1'}, {from: z}]\n",
    ]
    private static let text = meta + sections.joined(separator: "---\n")

    private func graph(_ text: String, _ patterns: [String] = []) throws -> ImageGraph {
        let project = try read(text)
        return ImageGraph(project, selection: try project.select(patterns))
    }

    @Test func `has each selected section once`() throws {
        let project = try read(Self.text)
        #expect(try project.rendered(selecting: []) == Self.text)
        #expect(try project.rendered(selecting: ["app"]) == Self.sections[1])
        #expect(try project.rendered(selecting: ["!app"]) == Self.sections[0])
        #expect(try project.rendered(selecting: ["*"]) == Self.sections.joined(separator: "---\n"))
        #expect(throws: ConfigError.self) { try project.rendered(selecting: ["nope"]) }
    }

    @Test func `has the sections of Stapel images`() throws {
        let stapel = "image: s\nfrom: alpine\n"
        let text = meta + stapel + "---\nimage: a\ndockerfile: D\ndependencies: [{from: s}]\n"
        #expect(try read(text).rendered(selecting: ["s"]) == stapel)
        #expect(problem(text + "targt: x").contains("unknown key `targt`"))
        #expect(problem(meta + "from: a").contains("needs `image`"))
    }

    @Test func `has the platforms of an image`() throws {
        let text = meta + "image: a\ndockerfile: D\nplatform: [linux/arm64]"
        #expect(try read(text).rendered == text)
    }

    @Test func `has both shapes of the graph`() throws {
        #expect(
            try graph(Self.text).yaml == ["- image: z", "- image: 1", "- image: app", "  dependsOn:", "  - 1", "  - z"])
        #expect(
            try graph(Self.text, ["!z"]).werfYAML == [
                "- image: \"1\"", "- image: app", "  dependsOn:", "    dependencies:", "    - z", "    - \"1\"",
            ])
        #expect(try graph(meta).werfYAML == ["[]"])
        #expect(try graph(meta + "image: ~\ndockerfile: D").werfYAML == ["- {}"])
    }
}
