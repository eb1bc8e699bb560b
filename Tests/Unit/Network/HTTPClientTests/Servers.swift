// The servers of Inputs/servers.py, started once for all tests, and short ways to send them requests.
import Foundation
import HTTPClient
import HTTPTypes
import LinkTesting
import TLS

/// They end with this process, which holds their standard input.
struct Servers: Sendable {
    static let shared = Servers()

    private let ports: [Int]
    private let input = Pipe()

    /// Also an HTTP proxy.
    var plainPort: Int { ports[0] }
    var plain: String { "http://127.0.0.1:\(plainPort)" }
    var tls: String { "https://localhost:\(ports[1])" }
    /// Asks for a client certificate. Its own is for 127.0.0.1, and not for localhost.
    var mutualPort: Int { ports[2] }
    var socksPort: Int { ports[3] }
    var silentPort: Int { ports[4] }
    var noTLSPort: Int { ports[5] }

    private init() {
        let script = URL(fileURLWithPath: #filePath).deletingLastPathComponent().path + "/Inputs/servers.py"
        let (process, output) = (Process(), Pipe())
        process.executableURL = URL(fileURLWithPath: "/usr/bin/env")
        process.arguments = ["python3", script, TestCertificates.shared.folder]
        process.standardInput = input
        process.standardOutput = output
        _ = fcntl(input.fileHandleForWriting.fileDescriptor, F_SETFD, FD_CLOEXEC)
        try? process.run()
        var line = Data()
        while line.last != UInt8(ascii: "\n") {
            let more = output.fileHandleForReading.availableData
            precondition(!more.isEmpty, "python3 did not start \(script)")
            line += more
        }
        ports = String(decoding: line, as: UTF8.self).split(whereSeparator: \.isWhitespace).compactMap { Int($0) }
    }
}

var servers: Servers { Servers.shared }

func certificates(_ name: String) -> [ParsedCertificate] {
    (try? ParsedCertificate.all(inPEM: TestCertificates.shared.authority(name))) ?? []
}

func makePool(
    _ tls: ClientTLS = ClientTLS(system: nil) { certificates("mesh") }, connectTimeout: Duration = .seconds(120),
    connectionsMax: Int = 64
) -> ConnectionPool {
    ConnectionPool(connectTimeout: connectTimeout, connectionsPerHostMax: connectionsMax) { _ in tls }
}

func request(_ method: HTTPRequest.Method = .get, _ url: String, body: String? = nil) -> ClientRequest {
    var request = ClientRequest(method, url, headTimeout: .seconds(120), idleTimeout: .seconds(120))
    if let body { request.content = .bytes(Array(body.utf8)) }
    return request
}

/// The next thing that the servers report under `name`.
func event(_ name: String) async throws -> String { try await makePool().text(servers.plain + "/event/" + name) }

extension ConnectionPool {
    func text(_ request: ClientRequest) async throws -> String {
        String(decoding: try await send(request).body.collect(bytesMax: 1 << 20) ?? [], as: UTF8.self)
    }

    func text(_ url: String) async throws -> String { try await text(request(.get, url)) }

    /// Nil when the whole response came.
    func failure(_ request: ClientRequest) async throws -> ClientFailure? {
        do {
            _ = try await text(request)
            return nil
        } catch let failure as ClientFailure {
            return failure
        }
    }
}
