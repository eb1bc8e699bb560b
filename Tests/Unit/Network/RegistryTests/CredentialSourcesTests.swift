// Which of the places for credentials wins, and what happens when one is broken or out of date.
import Foundation
import HTTPClient
import Images
import Linux
import Synchronization
import SystemPackage
import TestSupport
import Testing

@testable import Registry

/// Creates the directories, too.
func writeFile(_ text: String, _ path: String) throws {
    try FileManager.default.createDirectory(
        atPath: FilePath(path).removingLastComponent().string, withIntermediateDirectories: true)
    try text.write(toFile: path, atomically: false, encoding: .utf8)
}

private func login(_ user: String, _ host: String = "r.example") -> String {
    #"{"auths":{"\#(host)":{"username":"\#(user)","password":"p"}}}"#
}

private final class Host: Sendable {
    let root: FilePath
    let warnings = Mutex<[String]>([])

    /// In the order in which they count.
    static let files = [
        "root/.docker/config.json", "run/containers/auth.json", "root/.config/containers/auth.json",
        "user/.docker/config.json", "user/.config/containers/auth.json",
    ]

    init(_ root: FilePath) { self.root = root }

    func source(_ directory: String? = nil, _ variables: [String: String] = [:]) -> DockerCredentials {
        let environment = variables.merging(["HOME": "\(root)/root", "XDG_RUNTIME_DIR": "\(root)/run"]) { $1 }
        let caller = UserAccount(id: 4_000_000, group: 4_000_000, name: "user", home: "\(root)/user")
        return DockerCredentials(directory: directory, environment: environment, user: 0, caller: caller) { text in
            self.warnings.withLock { $0.append(text) }
        }
    }

    func found(_ directory: String? = nil, _ variables: [String: String] = [:]) async throws -> String? {
        words(try await source(directory, variables).credential(for: "r.example", repository: "app"))
    }
}

@Suite struct `Sources of credentials` {
    @Test(arguments: [[:], ["HOME": "", "XDG_CONFIG_HOME": ""]])
    func `are in the account's home when HOME has no value`(environment: [String: String]) throws {
        let home = try #require(UserAccount(id: UserAccount.effectiveID)).home
        #expect(DockerConfigDirectory(nil, environment: environment).path == FilePath(home + "/.docker"))
        #expect(environment.configHome == home + "/.config")
    }

    @Test func `count in their order, for each host apart`() async throws {
        try await withFolder { root in
            let host = Host(root)
            for file in Host.files { try writeFile(login(file), "\(root)/\(file)") }
            #expect(try await host.found(nil, ["DOCKER_AUTH_CONFIG": login("variable")]) == "variable:p")
            for file in Host.files {
                #expect(try await host.found(nil, ["DOCKER_AUTH_CONFIG": login("x", "other.example")]) == file + ":p")
                try writeFile(login("x", "other.example"), "\(root)/\(file)")
            }
            #expect(try await host.found() == nil)
            try writeFile(login("named"), "\(root)/named")
            #expect(try await host.found(nil, ["REGISTRY_AUTH_FILE": "\(root)/named"]) == "named:p")
            #expect(host.warnings.withLock { $0 } == [])
        }
    }

    @Test func `are limited by a named directory`() async throws {
        try await withFolder { root in
            let host = Host(root)
            try writeFile(login("caller"), "\(root)/user/.docker/config.json")
            #expect(try await host.found("\(root)/named") == nil)
            try writeFile(login("podman"), "\(root)/run/containers/auth.json")
            #expect(try await host.found("\(root)/named") == "podman:p")
            try writeFile("{}", "\(root)/named/config.json")
            #expect(try await host.found("\(root)/named") == nil)
        }
    }

    @Test func `that are broken warn once, unless they are the primary one`() async throws {
        try await withFolder { root in
            let host = Host(root)
            try writeFile("{secret", "\(root)/run/containers/auth.json")
            try writeFile(#"{"credsStore":"weft-test-absent"}"#, "\(root)/user/.docker/config.json")
            try writeFile(login("last"), "\(root)/user/.config/containers/auth.json")
            let source = host.source(nil, ["DOCKER_AUTH_CONFIG": "secret"])
            for _ in 0..<2 {
                #expect(words(try await source.credential(for: "r.example", repository: "app")) == "last:p")
            }
            let warnings = host.warnings.withLock { $0 }
            #expect(warnings.count == 3 && !warnings.joined().contains("secret"))
            try writeFile("{", "\(root)/root/.docker/config.json")
            await #expect(throws: CredentialError.self) { try await host.found() }
        }
    }

    @Test(.tags(.io), arguments: [true, false])
    func `that are rejected give way to the primary one`(usesTokens: Bool) async throws {
        let accepted = usesTokens ? nil : BasicHeader.value(user: "primary", password: "p")
        try await ScriptedServer.run({ request, _ in
            let header = request.headers["authorization"]
            if request.path == "/token" { return header == accepted ? .json(200, #"{"token":"t"}"#) : .answer(401) }
            if header == accepted ?? "Bearer t" { return .json(200, #"{"tags":["v1"]}"#) }
            let realm = "http://\(request.headers["host"] ?? "")/token"
            return .answer(401, ["WWW-Authenticate": usesTokens ? #"Bearer realm="\#(realm)""# : "Basic"])
        }) { server in
            try await withFolder { root in
                if !usesTokens { try writeFile(login("primary", server.host), "\(root)/root/.docker/config.json") }
                var configuration = RegistryConfiguration.test()
                configuration.credentials = Host(root).source(nil, ["DOCKER_AUTH_CONFIG": login("old", server.host)])
                let tags = try await withClient(configuration) {
                    try await $0.tags(of: RepositoryName("\(server.host)/app"))
                }
                #expect(tags == ["v1"])
                let sent = server.requests.compactMap { $0.headers["authorization"] }
                #expect(sent.first == BasicHeader.value(user: "old", password: "p"))
            }
        }
    }
}
