// No value of a secret is printed.
import Foundation
import Images
import Projects
import Reports
import Stages
import Testing

@testable import ProjectLoading
@testable import weft

@Suite struct `Secrets in explanations` {
    private func image(_ secrets: [Secret], args: [BuildArgument] = []) -> ProjectImage {
        var image = DockerfileImage(
            name: "app", dockerfile: "Dockerfile", location: ConfigLocation(file: "werf.yaml", line: 1))
        image.secrets = secrets
        image.args = args
        return .dockerfile(image)
    }

    @Test func `a value is masked wherever it stands`() {
        let mask = SecretMask([image([Secret(id: "a", source: .value("hunter22"))])])
        #expect(mask.masked("echo hunter22 | x") == "echo *** | x")
        #expect(mask.masked("echo other") == "echo other")
    }

    @Test func `a short value is masked as a word of its own`() {
        let mask = SecretMask([image([Secret(id: "a", source: .value("xy"))])])
        #expect(mask.masked("xy") == "***")
        #expect(mask.masked("proxy") == "proxy")
    }

    @Test func `a value of several short lines is masked`() {
        let mask = SecretMask([image([Secret(id: "a", source: .value("ab\ncd"))])])
        #expect(mask.masked("echo ab\ncd") == "echo ***")
    }

    @Test func `of two values the longer one goes first`() {
        let mask = SecretMask([
            image([Secret(id: "a", source: .value("pass")), Secret(id: "b", source: .value("password"))])
        ])
        #expect(mask.masked("password") == "***")
    }

    @Test(arguments: [
        ("ADD https://ci:p@ss@files.example/a.tar /a", "ADD https://***@files.example/a.tar /a"),
        ("http://token@a.example https://u:p@b.example:8443", "http://***@a.example https://***@b.example:8443"),
        ("https://a.example/@scope/pkg ann@b.example", "https://a.example/@scope/pkg ann@b.example"),
        ("://", "://"), ("", ""),
    ])
    func `the credentials of a URL are masked`(text: String, shown: String) {
        #expect(SecretMask([]).masked(text) == shown)
    }

    @Test func `a Stapel image shows neither its secrets nor the passwords of its remotes`() throws {
        let place = ConfigLocation(file: "werf.yaml", line: 1)
        let url = "https://ci:in-the-url@git.example/lib.git"
        var remote = GitRemote(url: url, name: GitRemote.name(ofURL: url), revision: .tag("v1"))
        remote.basicAuth = .init(username: "ci", password: Secret(id: "password", source: .value("swordfish")))
        var image = StapelImage(name: "app", base: .scratch, location: place)
        image.git = [GitMapping(remote: remote, files: FileMapping(add: "/", to: "/lib"), location: place)]
        image.secrets = [Secret(id: "token", source: .value("hunter22"))]
        image.scripts[.setup] = StageScript(commands: ["login hunter22 swordfish"], location: place)
        let explanation = ConfigExplanation(Project(name: "shop", images: [.stapel(image)]))
        #expect(explanation.lines.contains { $0.hasSuffix(" git.example/lib@v1:/ → /lib") })
        for text in [explanation.lines.joined(separator: "\n"), try JSONText.of(explanation)] {
            #expect(text.contains("login *** ***") && !text.contains("in-the-url") && !text.contains("swordfish"))
        }
    }

    @Test func `the configuration names secrets without values`() throws {
        let image = image(
            [Secret(id: "token", source: .value("hunter22")), Secret(id: "key", source: .file("/k"))],
            args: [BuildArgument(name: "COPY_OF_IT", value: "is hunter22")])
        let explanation = ConfigExplanation(Project(name: "shop", images: [image], rendered: "value: hunter22"))
        let texts = [explanation.lines.joined(separator: "\n"), try JSONText.of(explanation)]
        for text in texts {
            #expect(!text.contains("hunter22"))
            #expect(text.contains("secret token with a value") && text.contains("secret key from the file /k"))
        }
    }
}
