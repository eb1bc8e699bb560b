// From what was typed to what is parsed: commands, the environment's flags, and werf's flags that are missing here.
import ArgumentParser
import Testing

@testable import WerfFlags
@testable import weft

@Suite struct `Command lines` {
    private func read(_ line: String, _ environment: [String: String] = [:]) throws -> FlagResolver.Outcome {
        try CommandLineReader(environment: environment).read(line.split(separator: " ").map(String.init))
    }

    private func failure(_ line: String, _ environment: [String: String] = [:]) -> String {
        do {
            return try read(line, environment).arguments.joined(separator: " ")
        } catch {
            return "\(error)"
        }
    }

    @Test func `flags of the environment stand behind the command's name`() throws {
        let environment = ["WERF_REPO": "r", "WERF_ENV": "e"]
        #expect(try read("build app", environment).arguments == ["build", "--env=e", "--repo=r", "app"])
        #expect(try read("config list", environment).arguments == ["config", "list", "--env=e"])
        #expect(
            try read("explain plan --json", environment).arguments == [
                "explain", "plan", "--env=e", "--repo=r", "--json",
            ])
    }

    @Test func `a flag with an empty value is none, unless its variable has a value`() throws {
        let words = ["build", "--repo", "", "--final-repo=", "--env=", "app", "--", "--repo", ""]
        #expect(try CommandLineReader(environment: [:]).read(words).arguments == ["build", "app", "--", "--repo", ""])
        let error = try #require(throws: (any Error).self) {
            try CommandLineReader(environment: ["WERF_REPO": "r"]).read(words)
        }
        #expect("\(error)" == "--repo is empty, and WERF_REPO has a value: remove one of them")
    }

    @Test(arguments: [
        ("--repo x", "--no-parallel --repo x"), ("--repo=x", "--no-parallel --repo=x"), ("-p", "--repo=y --parallel"),
        ("--no-parallel", "--repo=y --no-parallel"), ("-- --repo=x", "--repo=y --no-parallel -- --repo=x"),
    ])
    func `the command line goes before the environment`(written: String, meant: String) {
        #expect(failure("run " + written, ["WERF_REPO": "y", "WERF_PARALLEL": "0"]) == "run " + meant)
    }

    @Test(arguments: [
        ("build -S:local", "build --synchronization=:local"), ("build -S=:local", "build --synchronization=:local"),
        ("build --log-terminal-width -1", "build --log-terminal-width=-1"), ("build --env -x", "build --env=-x"),
        ("build -pZ", "build -pZ"), ("build --env=\u{301}", "build --env=\u{301}"),
        ("cr login -p=true", "cr login --password=true"), ("cr login -p --debug", "cr login --password --debug"),
        ("explain plan --verbose", "explain plan --log-verbose"), ("build --dry-run", "build --dry-run"),
    ])
    func `values are found as werf finds them`(written: String, meant: String) {
        #expect(failure(written) == meant)
    }

    @Test func `a flag without its value does not swallow a dry run`() {
        #expect(failure("cleanup --tmp-dir --dry-run").hasPrefix("--tmp-dir needs a value"))
        #expect(throws: (any Error).self) { try Weft.parseAsRoot(read("cleanup --env --dry-run").arguments) }
    }

    @Test(arguments: [
        ("--dir run build app", "build --dir run app"), ("--debug config --env=e list", "config list --debug --env=e"),
        ("--version", "--version"), ("--dir", "--dir"), ("mesh --config c status", "mesh --config c status"),
        ("help build", "help build"),
    ])
    func `flags may come before the command`(written: String, meant: String) {
        let words = written.split(separator: " ").map(String.init)
        #expect(FlagResolver.commandFirst(words).joined(separator: " ") == meant)
    }

    @Test func `the separator of labels is no label`() throws {
        let environment = ["WERF_EXPORT_ADD_LABEL_1": "a=1;;b=2", "WERF_EXPORT_ADD_LABEL_SEPARATOR": ";;"]
        #expect(failure("export", environment) == "export --add-label=a=1;;b=2 --add-label-separator=;;")
        #expect(try ExportCommand.labels(["a=1;;b=2\n3"], separator: ";;") == ["a": "1", "b": "2\n3"])
    }

    @Test func `ignored variables share one warning, without their values`() throws {
        let environment = [
            "WERF_BUILDAH_MODE": "auto", "WERF_REPO_QUAY_TOKEN": "secret", "WERF_DEBUG_TEMPLATES": "1",
            "WERF_LOG_PROJECT_DIR": "1", "WERF_REPO_CONTAINER_REGISTRY": "gitlab", "WERF_TELEMETRY": "0",
        ]
        let warning = "variables of werf that have no effect on weft: WERF_BUILDAH_MODE, WERF_REPO_QUAY_TOKEN"
        #expect(try read("build", environment).warnings == [warning])
        #expect(try read("build --quiet", environment).warnings.isEmpty)
    }

    @Test func `the command decides whether only final images count unless it is told`() throws {
        #expect(try read("build", ["WEFT_WERF_VERSION": "3"]).arguments == ["build", "--werf-version=3"])
        #expect(try read("build", ["WERF_FINAL_IMAGES_ONLY": "0"]).arguments == ["build", "--no-final-images-only"])
        #expect(try read("config list --images-only=false").arguments.last == "--no-final-images-only")
    }

    @Test func `a stage needs no word of its own`() throws {
        #expect(try read("explain app/RUN1").arguments == ["explain", "stage", "app/RUN1"])
        #expect(try read("explain graph").arguments == ["explain", "graph"])
    }

    @Test func `help is asked with the environment as it may be`() throws {
        #expect(try read("build --help", ["WERF_FOLLOW": "1"]).arguments == ["build", "--help"])
        #expect(try read("help build").arguments == ["help", "build"])
        #expect(try read("--version").arguments == ["--version"])
        // What a container is asked is none of ours.
        #expect(
            try read("run app -- x --help", ["WERF_REPO": "r"]).arguments == [
                "run", "--repo=r", "app", "--", "x", "--help",
            ])
    }

    @Test func `a mistyped command gets the nearest one`() {
        #expect(failure("biuld") == "weft has no command \"biuld\"; did you mean build?")
        #expect(failure("config lst") == "weft config has no command \"lst\"; did you mean list?")
    }

    @Test func `a command of werf is called one`() {
        #expect(failure("converge --repo x").contains("is a command of werf that this version of weft does not have"))
    }

    @Test(arguments: ["--use-custom-tag x", "--use-custom-tag=x", "--follow"])
    func `a flag that would change the result is refused by name`(flag: String) {
        let name = flag.split { " =".contains($0) }[0]
        #expect(failure("build app \(flag)").hasPrefix("\(name) is a flag of werf that this version"))
    }

    @Test(arguments: [
        ("WERF_FOLLOW", "1"), ("WERF_BACKEND_NETWORK", "n"),
    ])
    func `a variable that would change the result is refused by name`(name: String, value: String) {
        #expect(failure("run", [name: value]).hasPrefix("\(name): --"))
    }

    @Test(arguments: [("WERF_FINAL_REPO", ""), ("WERF_FOLLOW", "0"), ("WERF_FOLLOW", "false")])
    func `a variable that sets nothing is no matter`(name: String, value: String) {
        #expect(failure("build", [name: value]) == "build")
    }

    @Test func `a variable is no matter to commands that build nothing`() {
        #expect(failure("config list", ["WERF_FINAL_REPO": "x"]) == "config list")
    }

    @Test func `other repos of the environment stand before those of the command line`() throws {
        let flags = try read("build --cache-repo=c", ["WERF_CACHE_REPO_B": "b", "WERF_CACHE_REPO_A": "a"])
        #expect(flags.arguments == ["build", "--cache-repo=a", "--cache-repo=b", "--cache-repo=c"])
        #expect(try read("build", ["WERF_SECONDARY_REPO_1": "y"]).arguments == ["build", "--secondary-repo=y"])
        #expect(flags.warnings.isEmpty)
    }

    @Test func `a final repo is for every command that builds, and custom tags are for one`() throws {
        let environment = ["WERF_FINAL_REPO": "f", "WERF_ADD_CUSTOM_TAG_1": "%image%-1"]
        let build = try read("build --add-custom-tag v2 app", environment)
        #expect(
            build.arguments == [
                "build", "--final-repo=f", "--add-custom-tag=%image%-1", "--add-custom-tag", "v2", "app",
            ])
        #expect(build.warnings.isEmpty)
        let run = try read("run app", environment)
        #expect(run.arguments == ["run", "--final-repo=f", "app"] && run.warnings.isEmpty)
        #expect(try read("export --final-repo f app").arguments == ["export", "--final-repo", "f", "app"])
        let error = try #require(throws: (any Error).self) { try read("export --add-custom-tag=v2 app") }
        #expect("\(error)".hasSuffix("it is for `weft build`"))
    }

    @Test func `a network that there is for steps is left to the command`() throws {
        let line = "export --backend-network host --backend-network=none app"
        #expect(try read(line, ["WERF_BACKEND_NETWORK": "default"]).arguments.joined(separator: " ") == line)
    }

    @Test func `SSH keys of the environment join those of the command line`() throws {
        let flags = try read("build --ssh-key k app", ["WERF_SSH_KEY_2": "b", "WERF_SSH_KEY_1": "a"])
        #expect(flags.arguments == ["build", "--ssh-key=a", "--ssh-key=b", "--ssh-key", "k", "app"])
        #expect(flags.warnings.isEmpty)
    }

    @Test func `what means nothing here is dropped`() throws {
        let flags = try read("build --disable-auto-host-cleanup --tmp-dir /t app")
        #expect(flags.arguments == ["build", "app"])
        #expect(flags.warnings.count == 2)
        #expect(try read("build", ["WERF_TMP_DIR": "/t"]).warnings.isEmpty)
    }

    @Test(arguments: [
        ("--dev=true", "--dev"), ("--dev=t", "--dev"), ("--dev=1", "--dev"), ("--dev=false", ""),
        ("--dev --dev=F", ""), ("--dev=false --dev", "--dev"), ("--parallel=false", "--no-parallel"),
        ("--parallel=0 --parallel=TRUE", "--parallel"), ("-p=false", "--no-parallel"),
        ("--log-pretty=false", "--no-log-pretty"), ("-Z=true", "--require-built-images"),
        ("-Z=0", ""), ("--follow=false", ""), ("--dev=Yes", "--dev"), ("--env=true", "--env=true"),
        ("--repo=1", "--repo=1"), ("--log-project-dir=yes", ""), ("-- --dev=true", "-- --dev=true"),
    ])
    func `a boolean may have its value`(written: String, meant: String) throws {
        #expect(try read("build \(written)").arguments.joined(separator: " ") == "build \(meant)".trimmed)
    }

    @Test func `a boolean that is written out goes before the environment`() throws {
        let environment = ["WERF_DEV": "1", "WERF_CHECK_BUILT_IMAGES": "1", "WERF_PARALLEL": "0"]
        let line = "build --dev=false --check-built-images=false --parallel=true"
        #expect(try read(line, environment).arguments == ["build", "--parallel"])
        let list = try read("config list --final-images-only=true")
        #expect(list.arguments == ["config", "list", "--final-images-only"])
        #expect(failure("build --follow=true").hasPrefix("--follow is a flag of werf"))
    }

    @Test(arguments: [
        ("--json=On", "--json"), ("--json --json=0", ""), ("--json=no --json", "--json"),
        ("-- --json=1", "-- --json=1"),
        ("--no-log-pretty --log-pretty=y", "--log-pretty"), ("--log-pretty=n", "--no-log-pretty"),
        ("--env=1", "--env=1"),
    ])
    func `any flag without a value takes a boolean`(written: String, meant: String) throws {
        let words = try BooleanFlags(of: ConfigCommand.Graph.self).respelled(
            written.split(separator: " ").map(String.init))
        #expect(words.joined(separator: " ") == meant)
    }

    @Test func `the parser gets such a flag respelled`() throws {
        for (word, isOn) in [("--json=TRUE", true), ("--json=0", false)] {
            #expect((try CommandLineReader.parse(["config", "graph", word]) as? ConfigCommand.Graph)?.json == isOn)
        }
    }

    @Test func `a project's name may come from the environment`() throws {
        #expect(try read("build", ["WERF_PROJECT_NAME": "n"]).arguments == ["build", "--project-name=n"])
    }

    @Test func `a shell and an empty entrypoint are left to run`() throws {
        #expect(try read("run --shell=true --bash=false app").arguments == ["run", "--shell", "app"])
        let line = ["run", "--entrypoint", "", "app", "--", "id"]
        #expect(try CommandLineReader(environment: [:]).read(line).arguments == line)
    }

    @Test func `a container's command is left as it is`() throws {
        let line = "run app -- sh --follow --cache-repo x"
        #expect(try read(line).arguments.joined(separator: " ") == line)
    }
}

extension String {
    fileprivate var trimmed: String { hasSuffix(" ") ? String(dropLast()) : self }
}
