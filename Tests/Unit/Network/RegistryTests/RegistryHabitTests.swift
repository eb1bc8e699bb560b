// Habits of honest registries: refused mounts, odd ranges, slow commits, plain types.
import Digests
import HTTPClient
import HTTPTypes
import Images
import Synchronization
import TestSupport
import Testing

@testable import Registry

private let blob = noise(300_000)
private let digest = BlobDigest(of: blob)

/// Pushes the blob in a session, with a mount from `other`, and gives all requests.
private func push(
    _ configuration: RegistryConfiguration = .test(), mounting: Bool = false, _ script: @escaping ScriptedServer.Script
) async throws -> [ServedRequest] {
    var configuration = configuration
    configuration.bounds.singleUploadBytesMax = 1_000
    return try await ScriptedServer.run(script) { server in
        try await withClient(configuration) { client in
            let other = try RepositoryName("\(server.host)/other")
            let way = try await client.pushBlob(
                digest, size: 300_000, to: RepositoryName("\(server.host)/app"), mountFrom: mounting ? other : nil,
                source: source(blob))
            #expect(way == .uploaded)
            return server.requests
        }
    }
}

private func upload(_ request: ServedRequest, _ number: Int) -> Reply {
    switch request.method {
    case "HEAD": .answer(404)
    case "POST": .answer(202, ["Location": "/up?s=\(number)"])
    case "PATCH": .answer(202, ["Location": "/up?s=\(number)", "Range": "0-299999"])
    case "PUT": .answer(201)
    default: .answer(200)
    }
}

private final class Counter: Sendable {
    private let count = Mutex(0)

    var value: Int { count.withLock { $0 } }

    func add() { count.withLock { $0 += 1 } }
}

@Suite(.tags(.io)) struct `Registries` {
    @Test(arguments: [400, 401, 403, 404, 405])
    func `that refuse a mount take an upload`(status: Int) async throws {
        let requests = try await push(mounting: true) { request, number in
            request.target.contains("mount=") ? .answer(status) : upload(request, number)
        }
        #expect(
            requests.filter { $0.method == "POST" }.map(\.target) == [
                "/v2/app/blobs/uploads/?mount=\(digest)&from=other", "/v2/app/blobs/uploads/",
            ])
    }

    @Test func `whose token server refuses the other repository take an upload`() async throws {
        let requests = try await push(mounting: true) { request, number in
            if request.path == "/token" {
                return request.target.contains("repository:other") ? .answer(403) : .json(200, #"{"token":"good"}"#)
            }
            guard request.headers["authorization"] == "Bearer good" else {
                let realm = "http://\(request.headers["host"] ?? "")/token"
                return .answer(401, ["WWW-Authenticate": #"Bearer realm="\#(realm)""#])
            }
            return upload(request, number)
        }
        #expect(requests.filter { $0.method == "POST" }.map(\.target) == ["/v2/app/blobs/uploads/"])
    }

    @Test func `that count a byte too many get the blob anew`() async throws {
        let requests = try await push { request, number in
            switch (request.method, request.headers["content-range"]) {
            case ("PATCH", nil) where number < 6: .raw("")
            case ("PATCH", .some): .answer(416)
            case ("GET", _) where request.path == "/up": .answer(204, ["Range": "bytes=0-100000"])
            default: upload(request, number)
            }
        }
        let patches = requests.filter { $0.method == "PATCH" }
        #expect(patches.map { $0.headers["content-range"] } == [nil, "100001-299999", nil])
        #expect(requests.count { $0.method == "POST" } == 2)
    }

    @Test func `get a blob once from all who push it at a time`() async throws {
        let isThere = Mutex(false)
        let started = Counter()
        try await ScriptedServer.run({ request, number in
            if request.method == "PUT" { isThere.withLock { $0 = true } }
            if request.method == "HEAD", isThere.withLock({ $0 }) { return .answer(200) }
            return .when({ started.value == 4 }, upload(request, number))
        }) { server in
            try await withClient { client in
                let repository = try RepositoryName("\(server.host)/app")
                try await withThrowingTaskGroup(of: BlobPush.self) { group in
                    for _ in 0..<4 {
                        group.addTask {
                            started.add()
                            return try await client.pushBlob(
                                digest, size: 300_000, to: repository, source: source(blob))
                        }
                    }
                    var ways: [BlobPush] = []
                    for try await way in group { ways.append(way) }
                    #expect(ways.count { $0 == .uploaded } == 1)
                    #expect(ways.count { $0 == .existed } == 3)
                }
                #expect(server.requests.count { $0.method == "POST" } == 1)
            }
        }
    }

    /// Docker's registry does so while another client pushes a manifest that the index lists.
    @Test(arguments: [0, 1, 4, 5])
    func `that do not know a part of an index get five attempts`(refusals: Int) async throws {
        let index = EncodedDocument(bytes: Array(#"{"schemaVersion":2,"manifests":[]}"#.utf8), mediaType: .ociIndex)
        let refusal = #"{"errors":[{"code":"DIGEST_INVALID"},{"code":"MANIFEST_BLOB_UNKNOWN"}]}"#
        let attempts = Mutex(0)
        let clock = JumpingClock()
        try await ScriptedServer.run({ request, number in
            guard request.path == "/v2/app/manifests/v1" else { return upload(request, number) }
            return attempts.withLock { attempts in
                attempts += 1
                return attempts <= refusals ? .json(400, refusal) : .answer(201)
            }
        }) { server in
            try await withClient(.test(clock)) { client in
                let error = try await registryError {
                    try await client.putManifest(index, at: .tag("v1"), of: RepositoryName("\(server.host)/app"))
                }
                #expect(error?.isForUnknownBlob == (refusals == 5 ? true : nil))
            }
        }
        #expect(attempts.withLock { $0 } == min(refusals + 1, 5))
        #expect(clock.sleeps == [500, 1_000, 2_000, 4_000].prefix(refusals).map { Duration.milliseconds($0) })
    }

    /// Docker's registry does so while another client pushes the same blob; the first error is its own, too.
    @Test(arguments: [#""detail":"\#(digest)""#, #""detail":{"digest":"\#(digest)"}"#, #""message":"x""#])
    func `that do not know a blob of a manifest get it again, unasked`(detail: String) async throws {
        let config = Descriptor(mediaType: .dockerConfig, digest: BlobDigest(of: [1]), size: 1)
        let layer = Descriptor(mediaType: .dockerLayerGzip, digest: digest, size: 300_000)
        let manifest = Manifest(config: config, layers: [layer]).encoded()
        let refusal = #"{"errors":[{"code":"DIGEST_INVALID"},{"code":"MANIFEST_BLOB_UNKNOWN",\#(detail)}]}"#
        let isRefused = Mutex(false)
        try await ScriptedServer.run({ request, number in
            guard request.path == "/v2/app/manifests/v1" else { return upload(request, number) }
            let isFirst = isRefused.withLock { isRefused in
                defer { isRefused = true }
                return !isRefused
            }
            return isFirst ? .json(400, refusal) : .answer(201)
        }) { server in
            try await withClient { client in
                let repository = try RepositoryName("\(server.host)/app")
                var pushed: [Descriptor] = []
                try await client.putManifest(manifest, at: .tag("v1"), of: repository) { lacking in
                    pushed.append(lacking)
                    try await client.pushBlob(
                        lacking.digest, size: lacking.size, to: repository, asksFirst: false,
                        source: source(lacking == layer ? blob : [1]))
                }
                #expect(pushed == (detail.hasPrefix(#""detail":""#) ? [layer] : [config, layer]))
                #expect(server.requests.count { $0.method == "HEAD" } == 0)
                #expect(server.requests.count { $0.method == "POST" } == pushed.count)
                #expect(server.requests.count { $0.path == "/v2/app/manifests/v1" } == 2)
            }
        }
    }

    /// Longer than any other answer may take.
    @Test(.tags(.slow), arguments: ["PATCH", "PUT"]) func `may take their time to end an upload`(method: String)
        async throws
    {
        var configuration = RegistryConfiguration.test()
        configuration.timeouts.idle = .seconds(4)
        configuration.timeouts.document = .seconds(4)
        configuration.bounds.singleUploadBytesMax = 1_000
        let timeouts = Counter()
        try await ScriptedServer.run({ request, number in
            if request.path == "/silent" { return .silence }
            let reply = upload(request, number)
            return request.method == method ? .when({ timeouts.value > 0 }, reply) : reply
        }) { server in
            try await withClient(configuration) { client in
                let repository = try RepositoryName("\(server.host)/app")
                async let way = client.pushBlob(digest, size: 300_000, to: repository, source: source(blob))
                try await server.waitForRequest(method)
                let later = Request(.get, try #require(WebAddress("http://\(server.host)/silent")))
                let failure = await #expect(throws: LinkFailure.self) {
                    try await client.exchange.send(later, Asked(what: "x", host: "x"))
                }
                #expect(failure?.reason == "timed out waiting for a response")
                timeouts.add()
                #expect(try await way == .uploaded)
                #expect(server.requests.count { $0.method == method } == 1)
            }
        }
    }

    /// The gateway gives up at once, and the registry behind it goes on for 20 s.
    @Test(arguments: ["PATCH", "PUT"]) func `behind a gateway that times out get a blob once`(method: String)
        async throws
    {
        let clock = JumpingClock()
        var configuration = RegistryConfiguration.test(clock)
        configuration.bounds.storedBytesPerSecondMin = 10_000
        let requests = try await push(configuration) { request, number in
            let isStored = clock.now.offset >= .seconds(20)
            switch request.method {
            case method: return .answer(504)
            case "HEAD" where method == "PUT": return .answer(isStored ? 200 : 404)
            case "GET" where request.path == "/up":
                return method == "PUT" ? .answer(404) : .answer(204, ["Range": isStored ? "0-299999" : "0-99"])
            default: return upload(request, number)
            }
        }
        #expect(requests.map(\.body.count).reduce(0, +) == blob.count)
    }

    /// Each has a connection of its own: none waits for another, which would count as a failure to connect.
    @Test func `are asked many things at a time`() async throws {
        var configuration = RegistryConfiguration.test()
        configuration.bounds.attemptsMax = 1
        let arrived = Counter()
        try await ScriptedServer.run({ request, _ in
            guard request.path != "/v2/" else { return .answer(200) }
            arrived.add()
            return .when({ arrived.value == 40 }, .json(200, #"{"tags":[]}"#))
        }) { server in
            try await withClient(configuration) { client in
                let repository = try RepositoryName("\(server.host)/app")
                try await withThrowingTaskGroup(of: Void.self) { group in
                    for _ in 0..<40 { group.addTask { _ = try await client.tags(of: repository) } }
                    try await group.waitForAll()
                }
            }
        }
    }

    @Test(arguments: [
        ("text/plain; charset=utf-8", false), ("application/octet-stream", false), ("application/json", false),
        ("application/vnd.oci.image.manifest.v1+json", true),
    ])
    func `may call a manifest anything`(type: String, isBelieved: Bool) async throws {
        let manifest = Manifest(
            mediaType: .ociManifest, config: Descriptor(mediaType: .ociConfig, digest: digest, size: 1), layers: [],
            annotations: [:]
        ).encoded()
        try await ScriptedServer.run({ _, _ in .answer(200, ["Content-Type": type], manifest.bytes) }) { server in
            try await withClient { client in
                let fetched = try await client.manifest(.tag("v1"), of: RepositoryName("\(server.host)/app"))
                #expect((fetched.mediaType == .ociManifest) == isBelieved)
                guard case .image(let image) = try fetched.decoded() else {
                    Issue.record("not an image")
                    return
                }
                #expect(image.mediaType == .ociManifest)
            }
        }
    }

    @Test func `may send blobs from plain HTTP, and nothing else`() async throws {
        let endpoint = try #require(Endpoint(name: "registry.example", scheme: .https))
        let repository = try RepositoryName("registry.example/app")
        let forBlob = RegistryClient.blobRequest(.get, digest, repository, endpoint)
        for request in [forBlob, Request(.get, endpoint.api("x"))] {
            let answer = Answer(
                status: 307, headers: [.location: "http://store.example/x"], body: .init(), address: request.address)
            let next = try? Redirect(of: request, answered: answer, Asked(what: "x", host: "x"))
            #expect((next != nil) == request.mayLeaveTLS)
        }
    }
}
