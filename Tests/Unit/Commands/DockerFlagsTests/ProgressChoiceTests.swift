// `--progress`, `--quiet` and BUILDKIT_PROGRESS together.
import DockerFlags
import Testing

@Suite struct `Docker's progress modes` {
    private func choice(_ progress: String?, quiet: Bool = false, variable: String? = nil) -> String {
        do {
            let environment = variable.map { ["BUILDKIT_PROGRESS": $0] } ?? [:]
            let choice = try ProgressChoice(progress: progress, quiet: quiet, environment: environment)
            return "\(choice.style)" + (choice.printsImageID ? " with ID" : "")
        } catch { return "\(error)" }
    }

    @Test func `take the variable only in place of auto`() {
        #expect(choice(nil) == "automatic")
        #expect(choice("auto", variable: "plain") == "plain")
        #expect(choice("tty", variable: "plain") == "automatic")
        #expect(choice(nil, quiet: true, variable: "plain") == "silent with ID")
    }

    @Test func `print the ID only for quiet on the command line`() {
        #expect(choice("quiet") == "silent with ID")
        #expect(choice("none") == "silent")
        #expect(choice(nil, variable: "quiet") == "silent")
    }

    @Test func `are refused with their origin`() {
        #expect(choice("rawjson").hasPrefix("--progress=rawjson is not supported"))
        #expect(choice(nil, variable: "loud").hasPrefix("BUILDKIT_PROGRESS=loud: must be"))
        #expect(choice("plain", quiet: true).contains("contradict"))
    }
}
