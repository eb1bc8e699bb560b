// What the `docker` section makes of a base's config.
import Images
import Projects
import Stages
import StapelStages
import Testing

struct DockerChangesTests {
    private func config(_ write: (inout DockerDirectives) -> Void) throws -> ContainerConfig {
        var base = ImageConfig(platform: Platform(os: "linux", architecture: "amd64"))
        base.config.environment = ["PATH=/bin"]
        base.config.entrypoint = ["init"]
        base.config.command = ["sh"]
        base.config.workingDirectory = "/srv"
        var docker = DockerDirectives(location: somewhere)
        write(&docker)
        return base.applying(try docker.changes(of: base.config), created: nil).config
    }

    @Test(arguments: [
        ("/app:$PATH", "/app:/bin"), ("${PATH:-none} x", "/bin x"), ("two words", "two words"), ("'a b'", "a b"),
        (#"a\ b"#, "a b"), (#"{"a": "b"}"#, #"{"a": "b"}"#), ("it's", "it's"), (#"\d+"#, #"\d+"#), ("${", "${"),
        (#"\$PATH"#, "$PATH"), ("", ""),
    ])
    func values(written: String, expected: String) throws {
        let plain = try config {
            $0.environment = ["V": written]
            $0.labels = ["l": written]
        }
        #expect(plain.environment["V"] == expected && plain.labels["l"] == expected)
        let exact = try config {
            $0.environment = ["V": written]
            $0.hasExactValues = true
        }
        #expect(exact.environment["V"] == written)
    }

    @Test(
        arguments: [
            ("echo a", nil, ["/bin/sh", "-c", "echo a"]),
            ("a\nb", nil, ["/bin/sh", "-c", "a\nb"]),
            ("[ -f a ]", nil, ["/bin/sh", "-c", "[ -f a ]"]),
            (#"["a", "b"]"#, nil, ["a", "b"]),
            (#"["say "a""]"#, [#"say "a""#], [#"say "a""#]),
            (#"["say \"a\""]"#, [#"say \"a\""#], [#"say "a""#]),
            ("[\"a\nb\"]", ["a\nb"], ["a\nb"]),
        ] as [(String, [String]?, [String])])
    func aCommandKeepsTheEntrypoint(text: String, items: [String]?, expected: [String]) throws {
        let found = try config { $0.command = DockerDirectives.Command(text: text, items: items) }
        #expect(found.command == expected && found.entrypoint == ["init"])
    }

    @Test func theOtherDirectives() throws {
        let found = try config {
            $0.entrypoint.text = "run"
            $0.command = DockerDirectives.Command(text: "[]", items: [])
            $0.workingDirectory = "app"
            $0.user = "7"
            $0.volumes = ["/data"]
            $0.expose = ["80", "53/udp 443"]
            $0.healthcheck = "--retries=2 CMD true"
        }
        #expect(found.entrypoint == ["/bin/sh", "-c", "run"] && (found.command ?? []).isEmpty)
        #expect(found.workingDirectory == "/srv/app" && found.user == "7" && found.volumes == ["/data"])
        #expect(found.exposedPorts == ["80/tcp", "53/udp", "443/tcp"])
        #expect(found.healthcheck?.test == ["CMD-SHELL", "true"] && found.healthcheck?.retries == 2)
    }

    @Test func mistakes() {
        #expect(throws: ConfigError.self) { try config { $0.expose = ["http"] } }
        #expect(throws: ConfigError.self) { try config { $0.healthcheck = "curl localhost" } }
    }
}
