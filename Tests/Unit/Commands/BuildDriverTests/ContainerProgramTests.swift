// What starts in a container of `weft run`: as with `docker run`, and with werf's flags for a shell.
import Images
import Testing

@testable import CommandSupport
@testable import ImageCommands

@Suite struct `The program of a container` {
    private func config(_ entrypoint: [String]?, _ command: [String]?) -> ContainerConfig {
        var config = ContainerConfig()
        config.entrypoint = entrypoint
        config.command = command
        return config
    }

    private func words(_ program: ContainerProgram, _ entrypoint: [String]?, _ command: [String]?) throws -> String {
        try program.words(in: config(entrypoint, command), of: "app").joined(separator: " ")
    }

    @Test func `is the image's own when nothing is asked for`() throws {
        let program = try ContainerProgram()
        #expect(try words(program, ["serve", "-v"], ["--port", "1"]) == "serve -v --port 1")
        #expect(try words(program, ["serve"], nil) == "serve")
        #expect(try words(program, nil, ["sh"]) == "sh")
        #expect(try words(program, [], ["sh"]) == "sh")
    }

    @Test func `gets arguments in the place of the image's CMD`() throws {
        let program = try ContainerProgram(arguments: ["ls", "/app"])
        #expect(try words(program, ["serve", "-v"], ["--port", "1"]) == "serve -v ls /app")
        #expect(try words(program, ["serve"], nil) == "serve ls /app")
        #expect(try words(program, nil, ["sh"]) == "ls /app")
        #expect(try words(program, nil, nil) == "ls /app")
    }

    @Test func `goes with the image's CMD when another one is named`() throws {
        let programs = [
            (try ContainerProgram(entrypoint: "ls"), "ls"),
            (try ContainerProgram(entrypoint: "ls", arguments: ["/app"]), "ls /app"),
            (try ContainerProgram(entrypoint: "", arguments: ["id", "-u"]), "id -u"),
            (try ContainerProgram(shell: true), "/bin/sh"), (try ContainerProgram(bash: true), "/bin/bash"),
        ]
        for (program, expected) in programs {
            #expect(try words(program, ["serve"], ["--port"]) == expected)
            #expect(try words(program, ["serve"], nil) == expected)
            #expect(try words(program, nil, ["sh"]) == expected)
            #expect(try words(program, nil, nil) == expected)
        }
    }

    @Test func `is missing where neither the image nor the user names one`() throws {
        let program = try ContainerProgram()
        let reason = "the image app has neither ENTRYPOINT nor CMD: pass a command after --"
        #expect { try words(program, nil, nil) } throws: { "\($0)" == reason }
        #expect { try words(program, [], []) } throws: { "\($0)" == reason }
        #expect(throws: UsageError.self) { try ContainerProgram(entrypoint: "") }
    }

    @Test func `is named once, and a shell reads its commands`() {
        #expect(throws: UsageError.self) { try ContainerProgram(shell: true, bash: true) }
        #expect(throws: UsageError.self) { try ContainerProgram(entrypoint: "ls", shell: true) }
        #expect(throws: UsageError.self) { try ContainerProgram(entrypoint: "", bash: true, arguments: ["ls"]) }
        #expect(throws: UsageError.self) { try ContainerProgram(shell: true, arguments: ["ls"]) }
        #expect(throws: UsageError.self) { try ContainerProgram(bash: true, arguments: ["ls"]) }
    }
}
