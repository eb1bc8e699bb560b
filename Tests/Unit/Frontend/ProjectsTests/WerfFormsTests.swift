// Spellings of a configuration that werf reads: encodings, line ends, numbers, hosts, dependencies and paths.
import Projects
import Testing

private let image = "image: a\ndockerfile: D\n"

@Suite struct `Encodings and line ends` {
    private static let text = meta + image + "args:\n  A: |\n    x\n---\n# b\nimage: b\ndockerfile: D\n"

    private func images(_ bytes: [UInt8]) throws -> [DockerfileImage] {
        var files = MemoryFiles([:])
        files.contents["werf.yaml"] = bytes
        return try ProjectReader.read(
            ProjectOptions(hostPlatform: host), files: ProjectFileSet(all: files), environment: [:], commit: commit
        ).images.compactMap(\.dockerfile)
    }

    @Test(arguments: ["", "\u{FEFF}"], ["\n", "\r\n", "\r"])
    func `give the same images on the same lines`(mark: String, end: String) throws {
        let images = try images(Array((mark + Self.text.replacing("\n", with: end)).utf8))
        #expect(images.map(\.name) == ["a", "b"] && images.map(\.location.line) == [4, 11])
        // A block scalar that ends a document has its line end, as in werf.
        #expect(images.first?.args == [BuildArgument(name: "A", value: "x\n")])
    }

    @Test(arguments: [true, false]) func `include UTF-16`(isBigEndian: Bool) throws {
        let bytes = ("\u{FEFF}" + Self.text).utf16.map { isBigEndian ? $0 : $0.byteSwapped }
            .flatMap { [UInt8($0 >> 8), UInt8($0 & 0xFF)] }
        #expect(try images(bytes) == images(Array(Self.text.utf8)))
        #expect(throws: ConfigError.self) { try images(bytes.dropLast()) }
    }

    @Test func `allow a byte order mark in every file`() throws {
        let files = [
            "werf-giterminism.yaml":
                "giterminismConfigVersion: 1\nconfig: {goTemplateRendering: {allowEnvVariables: [E]}}",
            ".werf/head.tmpl": "---\nimage: a\ndockerfile: D\n",
            ".werf/args.tmpl": "# arguments\nargs:\n  A: {{ (.Files.Get \"v.yaml\" | fromYaml).b }}{{ env \"E\" }}\n",
            "v.yaml": "a: 1\nb: 2\n",
        ].mapValues { "\u{FEFF}" + $0 }
        let text = "\u{FEFF}configVersion: 1\nproject: p\n{{ include \"head.tmpl\" . }}{{ include \"args.tmpl\" . }}"
        let project = try read(text, files, environment: ["E": "e"])
        #expect(project.images.map(\.dockerfile?.args) == [[BuildArgument(name: "A", value: "2e")]])
    }
}

@Suite struct `Forms that werf reads` {
    @Test func `include integers with a decimal point`() throws {
        #expect(try read("configVersion: 1.0\nproject: p\ncleanup: {keepImagesBuiltWithinLastNHours: 2.0}").name == "p")
        let spec = try readImage(image + "imageSpec: {config: {healthcheck: {retries: 3.0}}}")?.imageSpec
        #expect(try spec == readImage(image + "imageSpec: {config: {healthcheck: {retries: 3}}}")?.imageSpec)
        #expect(problem("configVersion: 1.5\nproject: p").hasSuffix("must be an integer, not 1.5."))
        #expect(problem("configVersion: .nan\nproject: p").hasSuffix("must be an integer, not .nan."))
        #expect(problem("configVersion: 2.0\nproject: p").contains("`configVersion` must be 1."))
    }

    @Test(arguments: [
        ("db:10.0.0.1", ["db:10.0.0.1"]), ("db=10.0.0.1", ["db:10.0.0.1"]), ("db:::1", ["db:::1"]),
        ("db=::1", ["db:::1"]), ("db:[fd00::1]", ["db:fd00::1"]), ("db=10.0.0.1,[::1]", ["db:10.0.0.1", "db:::1"]),
        ("db:host-gateway", ["db:host-gateway"]), ("db=host-gateway", ["db:host-gateway"]),
    ])
    func `include Docker's host entries`(entry: String, lines: [String]) throws {
        let read = try #require(try readImage(image + "addHost: '\(entry)'"))
        #expect(read.addHost == [entry] && read.hostLines == lines)
    }

    @Test(arguments: [
        "=::1", "db=", "db=[]", "db=[", "db=::1,", "db=::1,host-gateway", "db=[host-gateway]", "host-gateway",
    ])
    func `exclude host entries that Docker rejects`(entry: String) {
        #expect(problem(meta + image + "addHost: '\(entry)'").contains("in `addHost` is not HOST:ADDRESS"))
    }

    @Test func `include from in a dependency`() throws {
        func text(_ keys: String) -> String {
            "\(meta)\(image)---\nimage: b\ndockerfile: D\ndependencies:\n"
                + "- {\(keys), imports: [{type: ImageName, targetBuildArg: A}]}"
        }
        #expect(try read(text("from: a")).images == read(text("image: a")).images)
        #expect(problem(text("from: a, image: a")).contains("can't have both `from` and `image`"))
        #expect(problem(text("from: c")).contains("depends on `c`, which is not in the file"))
    }

    @Test(arguments: [("a: 1\na: 2", "map[a:2]"), ("a: 1\n---\nb: [", "map[a:1]"), ("---\n", "map[]")])
    func `include repeated keys and further documents in fromYaml`(text: String, expected: String) throws {
        let project = try read("# {{ .Files.Get \"v\" | fromYaml }}\n" + meta, ["v": text])
        #expect(project.rendered.hasPrefix("# \(expected)\n"))
    }

    @Test(arguments: ["Get", "Glob", "Exists", "IsDir"])
    func `include paths up to the top of the repository, and no further`(member: String) {
        func result(_ path: String) -> String {
            problem("# {{ .Files.\(member) \"\(path)\" }}\n" + meta, ["../../v": "1"]) { $0.pathInRepository = "a/b" }
        }
        #expect(result("../../v").hasPrefix("no error"))
        for path in ["../../../v", "x/../../../..", "/../../../a/b/v"] {
            #expect(result(path).hasSuffix("is outside the repository."))
        }
    }

    @Test func `give each glob a map of its own`() throws {
        let text = #"# {{ $_ := unset (.Files.Glob "v*") "v" }}{{ .Files.Glob "v*" }}"#
        #expect(try read(text + "\n" + meta, ["v": "1"]).rendered.hasPrefix("# map[v:1]\n"))
    }
}
