// werf's synchronization server as far as builds see it, with a clock that tests move.
import Foundation
import HTTPMessages
import Synchronization
import TestSupport

@testable import Locks

final class LockKeeper: Sendable {
    struct State {
        var records: [String: LeaseRecord] = [:]
        var now: Int64 = 1_800_000_000
        var asked: [String] = []
        var made = 0
        /// Every answer has this status instead.
        var status: Int?
    }

    let state = Mutex(State())

    func waitFor(_ number: Int, _ verb: String) async throws {
        try await waitUntil("\(number) requests to \(verb) have arrived") { count(verb) >= number }
    }

    func count(_ end: String) -> Int { state.withLock { $0.asked.count { $0.hasSuffix(end) } } }

    /// It runs again and knows nothing.
    func forget() { state.withLock { $0.records = [:] } }

    func answer(_ request: ServedRequest, _ body: [UInt8]) -> SmallServer.Answer {
        state.withLock { state in
            let path = String(request.path)
            state.asked.append(path)
            if let status = state.status { return (status, Array("out of order".utf8)) }
            do {
                return (200, Array(try Self.answer(path, Data(body), &state)))
            } catch { return (400, Array("\(error)".utf8)) }
        }
    }

    private static func answer(_ path: String, _ body: Data, _ state: inout State) throws -> Data {
        guard path != "/new-client-id" else {
            state.made += 1
            return try JSONEncoder().encode(ClientIDAnswer(clientID: "client-\(state.made)"))
        }
        let words = path.split(separator: "/")
        let uuid = UUID().uuidString
        if words.last == "acquire" {
            let request = try JSONDecoder().decode(AcquireRequest.self, from: body)
            let key = "\(words[0]) \(request.lockName)"
            let (record, handle) = LeaseRecord.acquiring(request, state.records[key], uuid: uuid, now: state.now)
            state.records[key] = record
            let refusal = LockAnswer(lockHandle: LockHandle.none, err: LockRefusal.shouldWait.rawValue)
            return try JSONEncoder().encode(handle.map { LockAnswer(lockHandle: $0) } ?? refusal)
        }
        let handle = try JSONDecoder().decode(HandleRequest.self, from: body).lockHandle
        let key = "\(words[0]) \(handle.lockName)"
        var answer = LockAnswer()
        do {
            state.records[key] =
                words.last == "release"
                ? try LeaseRecord.releasing(handle, state.records[key], now: state.now)
                : try LeaseRecord.renewing(handle, state.records[key], now: state.now)
        } catch { answer.err = error.rawValue }
        return try JSONEncoder().encode(answer)
    }
}

/// Tags of a repo that several builds see.
final class SharedTags: ClientIDTags {
    let list: Mutex<[String]>

    init(_ tags: [String] = []) { list = Mutex(tags) }

    func tags() async throws -> [String] { list.withLock { $0 } }
    func put(_ tag: String) async throws { list.withLock { $0.append(tag) } }
}

/// What was said.
final class HeardNews: Sendable {
    private let heard = Mutex<[LockNews]>([])
    var all: [LockNews] { heard.withLock { $0 } }
    func waitForAny() async throws { try await waitUntil("something is reported") { !all.isEmpty } }
    func hear(_ news: LockNews) { heard.withLock { $0.append(news) } }
}
