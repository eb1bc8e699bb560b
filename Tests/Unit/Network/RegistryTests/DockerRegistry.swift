// The registry that Debian ships, run for one test on a free port.
import Foundation
import Linux
import SystemPackage
import TestSupport

struct DockerRegistry: Sendable {
    let port: Int
    /// Of the registry with TLS: its certificate, `cert.pem`, is among its files.
    let folder: FilePath

    var host: String { "127.0.0.1:\(port)" }

    /// Without it tests are skipped, except where `CI` is `true`: there they fail.
    static let isExpected: Bool =
        ProcessInfo.processInfo.environment["CI"] == "true"
        || FileManager.default.isExecutableFile(atPath: "/usr/bin/docker-registry")

    static let missing = "docker-registry isn't installed (Debian package docker-registry)"

    enum Variant { case open, password, tls }

    /// name and secret
    private static let passwordFile = "name:$2b$05$abcdefghijklmnopqrstuuOQiyCxlgf/oeuTqixKmWdcYUh4Hjl0a\n"

    static func run<Value>(
        _ variant: Variant = .open, _ body: (DockerRegistry) async throws -> Value
    ) async throws -> Value {
        try await withFolder { folder in
            let config = try await write(variant, folder)
            let log = folder.appending("log")
            let output = try FileDescriptor.open(
                log, .writeOnly, options: [.create, .append], permissions: [.ownerReadWrite])
            let server = try ChildProcess(
                Command(user: "/usr/bin/docker-registry", ["serve", config.string]),
                output: .handle(Handle(owning: output.rawValue)), errors: nil)
            defer { server.end() }
            return try await body(DockerRegistry(port: try await port(log), folder: folder))
        }
    }

    private static func port(_ log: FilePath) async throws -> Int {
        var (text, port) = ("", 0)
        try await waitUntil("docker-registry listens; its log: \(text)", interval: .milliseconds(20)) {
            text = (try? String(contentsOfFile: log.string, encoding: .utf8)) ?? ""
            port = text.firstMatch(of: /listening on 127\.0\.0\.1:(\d+)/).flatMap { Int($0.1) } ?? 0
            return port != 0
        }
        return port
    }

    private static func write(_ variant: Variant, _ folder: FilePath) async throws -> FilePath {
        var config = """
            version: 0.1
            storage:
              filesystem:
                rootdirectory: \(folder)/data
              delete:
                enabled: true
            http:
              addr: 127.0.0.1:0

            """
        switch variant {
        case .open: break
        case .password:
            try passwordFile.write(toFile: "\(folder)/htpasswd", atomically: false, encoding: .utf8)
            config += "auth:\n  htpasswd:\n    realm: test\n    path: \(folder)/htpasswd\n"
        case .tls:
            try await makeCertificate(folder)
            config += "  tls:\n    certificate: \(folder)/cert.pem\n    key: \(folder)/key.pem\n"
        }
        let path = folder.appending("config.yml")
        try config.write(toFile: path.string, atomically: false, encoding: .utf8)
        return path
    }

    private static func makeCertificate(_ folder: FilePath) async throws {
        _ = try await Command(
            user: "openssl",
            [
                "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes", "-days", "1",
                "-subj", "/CN=test", "-addext", "subjectAltName=IP:127.0.0.1", "-keyout", "\(folder)/key.pem", "-out",
                "\(folder)/cert.pem",
            ]
        ).output(bytesMax: 1 << 20, timeout: .seconds(300))
    }
}

/// A folder that is gone afterwards.
func withFolder<Value>(_ body: (FilePath) async throws -> Value) async throws -> Value {
    let folder = FilePath(FileManager.default.temporaryDirectory.path).appending("weft-registry-\(UUID().uuidString)")
    try FileManager.default.createDirectory(atPath: folder.string, withIntermediateDirectories: true)
    defer { try? FileManager.default.removeItem(atPath: folder.string) }
    return try await body(folder)
}
