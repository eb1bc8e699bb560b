// Requests to a node's registry, where everybody may do everything: each is answered or refused, and none is the node's fault.
import Digests
import HTTPMessages
import HTTPTypes
import Images
import MeshSimulation
import RegistryServer
import Settings
import Synchronization

/// Requests as text, with lines of `===` between them: method and path, fields, an empty line, the body.
func checkRegistry(_ bytes: [UInt8]) throws(BrokenProperty) {
    let requests = WrittenRequest.all(in: bytes)
    guard !requests.isEmpty else { return }
    let wrong = try MemoryStore.use { store throws(BrokenProperty) in
        do {
            return try Simulation.run(seed: 1) { clock in
                await RegistryTalk(StoredContents(store: store), on: clock.executor).wrong(with: requests)
            }
        } catch {
            throw BrokenProperty(description: "a request has no end: \(error)")
        }
    }
    if let wrong { throw BrokenProperty(description: wrong) }
}

private struct WrittenRequest: Sendable {
    var head: HTTPRequest
    let body: [UInt8]

    private static let countMax = 16

    static func all(in bytes: [UInt8]) -> [WrittenRequest] {
        var lines = bytes.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false)[...]
        var requests: [WrittenRequest] = []
        while !lines.isEmpty, requests.count < countMax {
            let own = lines.prefix { !$0.elementsEqual(Array("===".utf8)) }
            lines = lines.dropFirst(own.count + 1)
            if let request = WrittenRequest(own) { requests.append(request) }
        }
        return requests
    }

    private init?(_ lines: ArraySlice<ArraySlice<UInt8>>) {
        let top = lines.prefix { !$0.isEmpty }.map { String(decoding: $0, as: UTF8.self) }
        body = Array(lines.dropFirst(top.count + 1).joined(separator: [UInt8(ascii: "\n")]))
        let words = top.first?.split(separator: " ", maxSplits: 1) ?? []
        guard words.count == 2, let method = HTTPRequest.Method(rawValue: String(words[0])) else { return nil }
        head = HTTPRequest(method: method, scheme: "http", authority: "h", path: String(words[1]))
        for line in top.dropFirst() {
            let parts = line.split(separator: ":", maxSplits: 1).map(String.init)
            guard parts.count == 2, let name = HTTPField.Name(parts[0]) else { continue }
            head.headerFields.append(HTTPField(name: name, value: String(parts[1].drop { $0 == " " })))
        }
    }

    /// What no fuzzer can guess stands there as words: `{digest}` of the body, `{before}` of the body before, `{upload}`,
    /// the path that was answered last.
    func filled(before: BlobDigest, upload: String) -> HTTPRequest {
        var head = head
        for (word, value) in [("{digest}", "\(BlobDigest(of: body))"), ("{before}", "\(before)"), ("{upload}", upload)]
        {
            head.path = head.path.map { Self.replace(word, in: $0, by: value) }
        }
        return head
    }

    private static func replace(_ word: String, in text: String, by value: String) -> String {
        text.split(separator: word, omittingEmptySubsequences: false).joined(separator: value)
    }
}

private struct RegistryTalk: Sendable {
    private final class Complaints: Sendable {
        let lines = Mutex<[String]>([])
    }

    private let service: RegistryService
    private let complaints = Complaints()

    init(_ contents: StoredContents, on threads: any TaskExecutor) {
        var settings = RightsSettings()
        if let all = RepoPattern("**") {
            settings.grants = [.init(who: .anyone, actions: Set(RegistryAction.allCases), repos: all)]
        }
        let complaints = complaints
        service = RegistryService(
            contents: contents, rights: SettingsRights(settings), upstreams: ["docker.io"], threads: threads,
            log: { line in complaints.lines.withLock { $0.append(line) } })
    }

    /// What should not have happened; nil when all is well.
    func wrong(with requests: [WrittenRequest]) async -> String? {
        var (before, upload) = (BlobDigest(of: []), "/v2/")
        for request in requests {
            let head = request.filled(before: before, upload: upload)
            let response = await answer(head, request.body)
            let path = head.path ?? ""
            guard response.head.status.code < 500 else { return "\(head.method) \(path): \(response.head.status)" }
            if let failure = await failure(of: response.body) { return "\(head.method) \(path): \(failure)" }
            if head.method == .put, path.contains("/manifests/"), response.head.status == .created {
                var again = head
                again.method = .get
                guard case .bytes(request.body) = await answer(again, []).body else {
                    return "\(path) is not what was put"
                }
            }
            before = BlobDigest(of: request.body)
            upload = response.head.headerFields[.location] ?? upload
        }
        return complaints.lines.withLock { $0.first }
    }

    private func answer(_ head: HTTPRequest, _ body: [UInt8]) async -> ServedResponse {
        let caller = Caller(address: "127.0.0.1:1", certificate: nil)
        return await service.answer(ServedRequest(head: head, body: Body(body), caller: caller))
    }

    private func failure(of body: ResponseBody) async -> String? {
        switch body {
        case .none, .bytes: return nil
        case .file(let part): return part.offset >= 0 && part.count >= 0 ? nil : "bytes \(part.offset), \(part.count)"
        case .stream(let length, let make):
            let made = Body()
            async let writing: Void = {
                do {
                    try await make(made)
                    made.finish()
                } catch { made.fail(error) }
            }()
            let result = await Result(catching: { try await made.bytes(atMost: 1 << 24) })
            await writing
            switch result {
            case .success(let bytes): return length.map { $0 == Int64(bytes.count) } ?? true ? nil : "another length"
            case .failure(let error): return "\(error)"
            }
        }
    }
}

extension Result where Failure == any Error {
    fileprivate init(catching body: () async throws -> Success) async {
        do { self = .success(try await body()) } catch { self = .failure(error) }
    }
}
