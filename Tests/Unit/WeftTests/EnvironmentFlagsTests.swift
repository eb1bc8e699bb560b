// Flags from the environment, by werf's rules (Commands.md#environment-variables).
import ArgumentParser
import CommandSupport
import Testing

@testable import WerfFlags
@testable import weft

@Suite struct `Flags of the environment` {
    private func arguments(
        _ flag: EnvironmentFlag, _ environment: [String: String], given: Set<String> = []
    ) throws -> [String] {
        try EnvironmentFlags.arguments(of: [flag], in: environment, given: given)
    }

    @Test func `a variable is named after its flag`() {
        #expect(EnvironmentFlag("--save-build-report", .isSet).names == ["WERF_SAVE_BUILD_REPORT"])
    }

    @Test func `a text is given as it is`() throws {
        #expect(try arguments(EnvironmentFlag("--repo", .text), ["WERF_REPO": "a b=c"]) == ["--repo=a b=c"])
    }

    @Test func `an empty text is none`() throws {
        #expect(try arguments(EnvironmentFlag("--repo", .text), ["WERF_REPO": ""]).isEmpty)
        let flag = EnvironmentFlag("--docker-config", .text, "WERF_DOCKER_CONFIG", "DOCKER_CONFIG")
        #expect(try arguments(flag, ["WERF_DOCKER_CONFIG": "", "DOCKER_CONFIG": "/d"]) == ["--docker-config=/d"])
    }

    @Test(arguments: ["1", "t", "true", "True", "y", "YES", "on"])
    func `the words for true set a flag`(word: String) throws {
        #expect(try arguments(EnvironmentFlag("--dev", .isSet), ["WERF_DEV": word]) == ["--dev"])
        #expect(try arguments(EnvironmentFlag("--parallel", .isNotCleared), ["WERF_PARALLEL": word]).isEmpty)
    }

    @Test(arguments: ["0", "F", "false", "FALSE", "n", "No", "off"])
    func `the words for false clear a flag`(word: String) throws {
        #expect(try arguments(EnvironmentFlag("--dev", .isSet), ["WERF_DEV": word]).isEmpty)
        #expect(
            try arguments(EnvironmentFlag("--parallel", .isNotCleared), ["WERF_PARALLEL": word]) == ["--no-parallel"])
    }

    @Test func `every boolean variable of every command refuses another word`() {
        var rest: [(command: any ParsableCommand.Type, path: [String])] = [(Weft.self, [])]
        var count = 0
        while let (command, path) = rest.popLast() {
            rest += command.configuration.subcommands.map { ($0, path + [$0._commandName]) }
            let isDocker = path.count == 2 && path[0] == "docker"
            let flags = isDocker ? DockerHostFlags.environment : (command as? any EnvironmentCommand.Type)?.environment
            for name in (flags ?? []).filter({ !$0.kind.takesValue }).flatMap(\.names) {
                count += 1
                #expect(throws: BooleanText.Invalid.self, "\(path) \(name)") {
                    try CommandLineReader(environment: [name: "ture"]).read(path)
                }
            }
        }
        #expect(count > 200)
    }

    @Test func `a list is a family of variables in the order of their names`() throws {
        let environment = [
            "WERF_DEV_IGNORE_2": "b", "WERF_DEV_IGNORE_1": "a", "WERF_DEV_IGNORE_X": "c", "WERF_DEV": "1",
        ]
        #expect(
            try arguments(EnvironmentFlag("--dev-ignore", .list), environment)
                == ["--dev-ignore=a", "--dev-ignore=b", "--dev-ignore=c"])
    }

    @Test func `a list stands before what the command line adds`() throws {
        let flag = EnvironmentFlag("--dev-ignore", .list)
        #expect(try arguments(flag, ["WERF_DEV_IGNORE_1": "a"], given: ["--dev-ignore"]) == ["--dev-ignore=a"])
    }

    @Test func `of two names the first counts`() throws {
        let flag = EnvironmentFlag("--platform", .text, "WERF_PLATFORM", "DOCKER_DEFAULT_PLATFORM")
        #expect(try arguments(flag, ["DOCKER_DEFAULT_PLATFORM": "b"]) == ["--platform=b"])
        #expect(try arguments(flag, ["DOCKER_DEFAULT_PLATFORM": "b", "WERF_PLATFORM": "a"]) == ["--platform=a"])
    }
}
