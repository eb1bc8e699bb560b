// The logins to hosts that no test can serve: GitHub's registry and Docker Hub.
import CIEnvironment
import Testing

@testable import Registry

@Suite struct `Logins of CI jobs` {
    @Test(arguments: ["https://git.example.com", "https://Git.Example.com/"])
    func `of Enterprise Server stay on that server`(_ url: String) throws {
        let environment = [
            "GITHUB_ACTOR": "bot", "GITHUB_TOKEN": "token", "GITHUB_SERVER_URL": url, "GITHUB_REPOSITORY": "A/B",
        ]
        let job = CIJob(.github, environment: environment)
        let login = try #require(try job.login())
        #expect([login.server.key, login.user, login.password] == ["containers.git.example.com", "bot", "token"])
        let values = job.sections(dockerConfig: "", project: "p").flatMap(\.variables).map(\.value)
        #expect(values.contains("containers.git.example.com/a/b/p") && !values.contains("token"))
    }

    @Test func `on GitHub are the actor's at ghcr`() throws {
        let job = CIJob(.github, environment: ["GITHUB_ACTOR": "bot", "GITHUB_TOKEN": "token"])
        let login = try #require(try job.login())
        #expect([login.server.key, login.user, login.password] == ["ghcr.io", "bot", "token"])
        #expect(try CIJob(.github, environment: ["GITHUB_ACTOR": "bot"]).login() == nil)
    }

    @Test(arguments: ["docker.io", "index.docker.io/team/app", "https://index.docker.io/v1/", "registry-1.docker.io"])
    func `to Docker Hub are saved under Docker's key`(_ name: String) throws {
        #expect(try LoginServer(name).key == "https://index.docker.io/v1/")
    }

    @Test(arguments: ["[::1]:5000", "[fe80::a]", "registry", "r.example.com:443"])
    func `keep the host of other registries`(_ host: String) throws {
        #expect(try LoginServer(host + "/team/app").key == host)
    }
}
