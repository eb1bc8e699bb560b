// What a node decides about an upload, and the encoding of the exchange.
import Digests
import HTTPMessages
import HTTPTypes
import Images
import Settings
import Testing

@testable import BlobExchange

@Suite struct `An upload by a node` {
    private static let config = """
        name: a
        classes: [{name: ci, publish: ['shop/**']}, {name: try, publish: ['try/**']}]
        uploads:
          - {registry: Registry.example.com, classes: [ci], dockerConfig: docker}
          - {registry: registry.example.com}
          - {registry: 'ci.example.com:5000', classes: [ci]}
        """

    private static func request(_ buildClass: String, _ repo: String) throws -> UploadRequest {
        UploadRequest(
            buildClass: buildClass, repository: try RepositoryName(repo), diffID: BlobDigest(of: [1]),
            blob: BlobDigest(of: [2]))
    }

    private static func decide(
        _ buildClass: String, _ repo: String, certified: [String] = ["ci", "try", "other"], config: String = config
    ) throws -> UploadPolicy.Decision {
        let source = SettingsSource(file: "node.yaml", folder: "/etc/weft", cores: 1, memory: 1 << 30) { _ in true }
        let settings = try NodeSettings.read(config, from: source)
        return UploadPolicy(settings) { settings.buildClass($0) }
            .decide(try request(buildClass, repo), certified: certified)
    }

    @Test func `uses the first rule for the registry and the class`() throws {
        #expect(try Self.decide("ci", "registry.example.com/shop") == .allowed(rule: 0))
        #expect(try Self.decide("try", "registry.example.com/try/x") == .allowed(rule: 1))
        #expect(try Self.decide("ci", "ci.example.com:5000/shop") == .allowed(rule: 2))
        #expect(try Self.decide("ci", "registry.example.com/shop", config: "name: a") == .unconfigured)
    }

    @Test func `is refused to a class that may not publish there`() throws {
        let repo = "registry.example.com/shop"
        for name in ["try", "other"] {
            let reason = "the class `\(name)` may not publish to \(repo)"
            #expect(try Self.decide(name, repo) == .classRefused(reason: reason))
        }
        let reason = "the client's certificate lacks the class"
        #expect(try Self.decide("ci", repo, certified: ["try"]) == .classRefused(reason: reason))
    }

    @Test(arguments: ["ci.example.com:5000", "registry.example.com:5000", "registry.example.com.test", "localhost"])
    func `is refused for an address that is not listed for the class`(registry: String) throws {
        let reason = "`uploads` in its config does not list \(registry) for the class `try`"
        #expect(try Self.decide("try", registry + "/try") == .addressRefused(reason: reason))
    }

    @Test func `has a request whose encoding is fixed`() throws {
        let request = try Self.request("ci", "registry.example.com/shop")
        var head = request.head("/weft/uploads")
        #expect(
            head.headerFields.map { "\($0.name): \($0.value)" } == [
                "weft-class: ci", "weft-repo: registry.example.com/shop", "weft-layer: \(request.diffID)",
                "weft-blob: \(request.blob)",
            ])
        #expect(UploadRequest(head) == request)
        head.headerFields.removeLast()
        #expect(UploadRequest(head) == nil)
    }

    @Test func `has events whose encoding is fixed`() {
        let golden: [(UploadEvent, String)] = [
            (.locked, "locked"), (.sent(7), "sent 7"), (.needsToken, "token"), (.uploaded, "uploaded"),
            (.unconfigured, "unconfigured"), (.refused(reason: "a b"), "refused a b"),
            (.failed(reason: "c"), "failed c"),
        ]
        for (event, line) in golden {
            #expect(event.line == Array((line + "\n").utf8))
            #expect(UploadEvent(line) == event)
        }
        #expect(UploadEvent.failed(reason: "a\nuploaded").line == Array("failed a uploaded\n".utf8))
        for unknown in ["", "later 1", "sent -1", "sent x"] { #expect(UploadEvent(unknown) == nil) }
    }

    @Test func `reads lines across pieces, up to a limit`() async throws {
        let body = Body()
        for piece in ["one\nt", "wo\n\n"] { body.offer(Array(piece.utf8)) }
        body.offer([UInt8](repeating: 65, count: LineReader.lineBytesMax + 1))
        let lines = LineReader(body)
        for expected in ["one", "two", ""] { #expect(try await lines.next() == expected) }
        await #expect(throws: Body.Failure.self) { try await lines.next() }
    }
}
