// config.json and helper programs, as Docker's client reads and runs them.
import Foundation
import SystemPackage
import TestSupport
import Testing

@testable import Registry

/// `user:password`, `user` and so on; `token:…` for identity tokens.
private func found(_ config: String, _ host: String, _ repository: String = "app") async throws -> String? {
    try await withFolder { folder in
        try config.write(toFile: "\(folder)/config.json", atomically: false, encoding: .utf8)
        return words(try await DockerCredentials(directory: folder).credential(for: host, repository: repository))
    }
}

func words(_ credential: Credential?) -> String? {
    switch credential {
    case nil: nil
    case .password(let user, let password): "\(user):\(password)"
    case .identityToken(let token): "token:\(token)"
    case .registryToken(let token): "bearer:\(token)"
    }
}

@Suite struct `Docker's credentials` {
    @Test(arguments: [
        (#"{"auths":{"r.example":{"auth":"bmFtZTpzZWM6cmV0"}}}"#, "r.example", "name:sec:ret"),
        (#"{"auths":{"https://r.example/v1/":{"auth":"bmFtZTpzZWNyZXQ="}}}"#, "r.example", "name:secret"),
        (#"{"auths":{"localhost:5000":{"username":"u","password":"p"}}}"#, "localhost:5000", "u:p"),
        (#"{"auths":{"https://index.docker.io/v1/":{"auth":"bmFtZTpzZWNyZXQ="}}}"#, "docker.io", "name:secret"),
        (#"{"auths":{"r.example":{"auth":"bmFtZTpzZWNyZXQ=","identitytoken":"t"}}}"#, "r.example", "token:t"),
    ])
    func `are found`(config: String, host: String, expected: String) async throws {
        #expect(try await found(config, host) == expected)
    }

    @Test(arguments: [
        (#"{"Auths":{"r.example":{"Auth":"dTpw"}}}"#, "u:p"),
        (#"{"auths":{"R.Example":{"auth":"dT\r\npw\n"}}}"#, "u:p"),
        (#"{"auths":{"r.example":{"auth":"dTpw","username":"old","password":"old"}}}"#, "u:p"),
        (#"{"auths":{"r.example":{"auth":"","username":"u","password":"\u00e9\ud83d\ude00\/"}}}"#, "u:é😀/"),
        (#"{"auths":{"r.example":{"username":"u"}}}"#, "u:"),
        (#"{"auths":{"r.example":{"auth":"dTpw","registrytoken":"t"}}}"#, "bearer:t"),
        (#"{"auths":{"a":null,"b":{"auth":"*"},"r.example":{"auth":"dTpw","email":null}},"credsStore":null}"#, "u:p"),
        (#"{"auths":{"r.example":{"auth":"dTpw"}},"credsStore":""}"#, "u:p"),
        (#"{"auths":{"r.example":{"auth":"dTpw"}},"credsStore":"absent","credHelpers":{"r.example":""}}"#, "u:p"),
        (#"{"auths":{"r.example":{"auth":"eDp5"},"r.example":{"auth":"dTpw"}},"auths":{"b":{}}}"#, "u:p"),
        (#"{"auths":{"r.example":{"auth":"dTpw"}},"x":[1.5e3,-2,true,{"y":[]}]} {"auths":{}} junk"#, "u:p"),
        ("\u{FEFF}{\r\n\t\"auths\" : { \"r.example\" : { \"auth\" : \"dTpw\" } }\r\n}\r\n", "u:p"),
    ])
    func `are read in every form that docker reads`(config: String, expected: String) async throws {
        #expect(try await found(config, "r.example") == expected)
    }

    /// Each entry's user name is its key.
    private static func config(_ keys: [String]) -> String {
        "{\"auths\":{" + keys.map { #""\#($0)":{"username":"\#($0)"}"# }.joined(separator: ",") + "}}"
    }

    @Test(
        arguments: [
            (["r.example", "r.example/a", "r.example/a/b", "r.example/a/b/c"], "r.example/a/b"),
            (["r.example", "https://r.example/a/", "r.example/b"], "https://r.example/a/"),
            (["https://r.example", "r.example", "http://r.example/v2/"], "r.example"),
            (["https://r.example/v1/", "r.example/a/bc", "r.example/ab"], "https://r.example/v1/"),
            (["r.example/other"], "r.example/other"),
            (["r.example/x", "r.example/y"], nil),
        ] as [([String], String?)])
    func `of the most specific key are taken`(keys: [String], expected: String?) async throws {
        for order in [keys, keys.reversed()] {
            #expect(try await found(Self.config(order), "r.example", "a/b") == expected.map { $0 + ":" })
        }
    }

    @Test func `of Docker Hub have several names`() async throws {
        let keys = ["docker.io", "https://index.docker.io/v1/", "index.docker.io/team"]
        #expect(try await found(Self.config(keys), "docker.io", "team/app") == "index.docker.io/team:")
        #expect(try await found(Self.config(keys), "docker.io", "library/app") == "https://index.docker.io/v1/:")
        #expect(try await found(Self.config(["registry-1.docker.io"]), "docker.io") == "registry-1.docker.io:")
    }

    @Test func `are asked of a helper by the name of the login`() throws {
        let text = #"{"credsStore":"all","credHelpers":{"r.example/b":"own"},"auths":{"r.example/a":{}}}"#
        let config = try AuthConfig(Array(text.utf8))
        #expect(config.helperQuery("r.example", "a/x") == .init(helper: "all", servers: ["r.example/a", "r.example"]))
        #expect(config.helperQuery("r.example", "b") == .init(helper: "own", servers: ["r.example/b", "r.example"]))
        #expect(config.helperQuery("r.example", "c") == .init(helper: "all", servers: ["r.example"]))
        #expect(config.helperQuery("docker.io", "c") == .init(helper: "all", servers: ["https://index.docker.io/v1/"]))
    }

    @Test func `that can't be read name the line`() async throws {
        let error = await #expect(throws: CredentialError.self) { try await found("{\n\"auths\": {},\n}", "r.example") }
        #expect(error?.description.contains("line 3: expected a key") == true)
    }

    @Test(arguments: [
        ("", "r.example"), (" \n", "r.example"), ("null", "r.example"), (#"{"auths":null}"#, "r.example"),
        ("{}", "r.example"), (#"{"auths":{"r.example":{}}}"#, "r.example"),
        (#"{"auths":{"r.example":{"auth":"bmFtZTpzZWNyZXQ="}}}"#, "other.example"),
        (#"{"auths":{"r.example":{"auth":"bmFtZTpzZWNyZXQ="}}}"#, "example"),
        (#"{"auths":{"r.example:5000":{"auth":"bmFtZTpzZWNyZXQ="}}}"#, "r.example"),
    ])
    func `of other hosts aren't given`(config: String, host: String) async throws {
        #expect(try await found(config, host) == nil)
    }

    @Test func `aren't needed`() async throws {
        try await withFolder { folder in
            let none = try await DockerCredentials(directory: folder).credential(for: "r.example", repository: "app")
            #expect(words(none) == nil)
        }
    }

    @Test(arguments: [
        "[]", "{", #"{"auths":{"r.example":{"registrytoken":"secret\r\nX: 1"}}}"#, #"{"auths":{secret}}"#,
        #"{"auths":{"r.example":{"auth":"*secret*"}}}"#, #"{"auths":{"r.example":{"auth":"c2VjcmV0"}}}"#,
        #"{"auths":"secret"}"#,
    ])
    func `that can't be read are an error that shows none of them`(config: String) async throws {
        let error = await #expect(throws: CredentialError.self) { try await found(config, "r.example") }
        #expect(error?.description.contains("config.json: can't read credentials") == true)
        #expect(error?.description.contains("secret") == false && error?.description.contains("c2Vj") == false)
    }

    @Test func `of absurd size are refused`() async throws {
        await #expect(throws: CredentialError.self) {
            try await found(String(repeating: " ", count: ConfigFile.bytesMax + 1), "r.example")
        }
    }
}

/// Helper programs are looked up in PATH, so that these tests share one.
@Suite(.tags(.io), .serialized) struct `Credential helpers` {
    private func ask(_ script: String, timeout: Duration = .seconds(60)) async throws -> String? {
        try await withFolder { folder in
            let name = "weft-test-\(UUID().uuidString)"
            let program = "\(folder)/docker-credential-\(name)"
            try ("#!/bin/sh\n" + script).write(toFile: program, atomically: false, encoding: .utf8)
            try FileManager.default.setAttributes([.posixPermissions: 0o755], ofItemAtPath: program)
            let path = ProcessInfo.processInfo.environment["PATH"] ?? ""
            #expect(unsafe setenv("PATH", "\(folder):\(path)", 1) == 0)
            defer { unsafe setenv("PATH", path, 1) }
            try #"{"credHelpers":{"r.example":"\#(name)"}}"#.write(
                toFile: "\(folder)/config.json", atomically: false, encoding: .utf8)
            let source = DockerCredentials(directory: folder, helperTimeout: timeout)
            return words(try await source.credential(for: "r.example", repository: "app"))
        }
    }

    @Test func `are given the host and give a name and secret`() async throws {
        let script = #"[ "$1" = get ] && printf '{"ServerURL":"x","Username":"u","Secret":"%s"}' "$(cat)""#
        #expect(try await ask(script) == "u:r.example")
    }

    @Test func `may give an identity token`() async throws {
        #expect(try await ask(#"echo '{"Username":"<token>","Secret":"t"}'"#) == "token:t")
    }

    @Test func `may know nobody`() async throws {
        #expect(try await ask("echo credentials not found in native keychain; exit 1") == nil)
    }

    @Test func `that fail, babble, flood or hang are errors`() async throws {
        for script in ["exit 3", "echo secret", "cat /dev/zero"] {
            let error = await #expect(throws: CredentialError.self) { try await ask(script) }
            #expect(error?.description.contains("secret") == false)
        }
        await #expect(throws: CredentialError.self) { try await ask("exec sleep 600", timeout: .milliseconds(200)) }
    }

    @Test func `have plain names`() async throws {
        for name in ["", "../../bin/sh", "a b", "a;b"] {
            let helper = CredentialHelper(name: name, timeout: .seconds(1))
            await #expect(throws: CredentialError.self) { try await helper.credential(for: "r.example") }
        }
    }
}
