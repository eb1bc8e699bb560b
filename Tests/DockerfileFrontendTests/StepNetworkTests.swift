// Which RUN instruction asks for the network of the host.
import Dockerfiles
import Testing

@testable import DockerfileFrontend

@Suite struct `The network of a RUN instruction` {
    @Test func `is asked for at the place of a step`() throws {
        let text = "FROM a\nRUN x\nRUN --network=host x\nONBUILD RUN --network=host y\nCOPY a /\n"
        let file = try Dockerfile.parse(text, name: "D")
        #expect(file.run(at: "D:2:1")?.network == .standard)
        #expect(file.run(at: "D:3:1")?.network == .host)
        #expect(file.run(at: "D:4:9")?.network == .host)
        #expect(file.run(at: "D:1:1") == nil && file.run(at: "D:5:1") == nil)
    }
}
