// Listings from registries with every mix of pagination faults are whole, or fail.
import HTTPClient
import Images
import TestSupport
import Testing

@testable import Registry

private struct PagingRegistry: CustomStringConvertible {
    enum Link: CaseIterable { case right, none, otherPath, otherHost, deadEnd, opaque }
    enum Last: CaseIterable { case honored, inclusive, ignored, rejected }

    var count: Int
    var link = Link.right
    var last = Last.honored
    var honorsN = true
    var pageMax = Int.max

    var description: String { "\(count) tags, link \(link), last \(last), n \(honorsN), at most \(pageMax)" }

    static let names = (10_000..<13_000).map { "t\($0)" }
    static let path = "/v2/virtual/app/tags/list"

    func answer(_ address: WebAddress) -> TagPager.Event {
        #expect(address.host == "r.example")
        guard address.path == Self.path else { return .rejected(reason: "not found") }
        let items = address.target.dropFirst(Self.path.count + 1).split(separator: "&").map { $0.split(separator: "=") }
        let query = Dictionary(uniqueKeysWithValues: items.map { (String($0[0]), String($0[1])) })
        var start = query["cursor"].flatMap { Int($0) } ?? 0
        if let index = query["last"].flatMap({ Int($0.dropFirst()) }).map({ $0 - 10_000 }) {
            guard last != .rejected else { return .rejected(reason: "invalid") }
            start = last == .ignored ? 0 : last == .inclusive ? index : index + 1
        }
        let page = Self.names[start..<count].prefix(
            min(pageMax, query["n"].flatMap { honorsN ? Int($0) : nil } ?? .max))
        guard page.endIndex < count, let end = page.last else { return .page(Array(page), link: nil) }
        let target: String? =
            switch link {
            case .right: "\(Self.path)?last=\(end)&n=1000"
            case .none: nil
            case .otherPath: "/v2/app/tags/list?last=\(end)&n=1000"
            case .otherHost: "http://internal.example\(Self.path)?last=\(end)&n=1000"
            case .deadEnd: "/pages/2"
            case .opaque: "?cursor=\(page.endIndex)&n=1000"
            }
        return .page(Array(page), link: target)
    }

    /// Nil when the listing fails.
    func list() throws -> (names: [String]?, requestCount: Int) {
        var pager = TagPager(try #require(WebAddress("https://r.example" + Self.path)))
        var effect = TagPager.Effect.get(pager.firstPage)
        var requestCount = 0
        while case .get(let address) = effect {
            requestCount += 1
            try #require(requestCount < 100, "\(self)")
            effect = pager.step(answer(address))
        }
        return (effect == .done ? pager.names : nil, requestCount)
    }
}

@Suite struct `Tag pagination` {
    @Test(arguments: [0, 1, 100, 999, 1_000, 1_001, 2_000, 2_345])
    func `gives all tags or fails`(count: Int) throws {
        for link in PagingRegistry.Link.allCases {
            for last in PagingRegistry.Last.allCases {
                for (honorsN, pageMax) in [(true, .max), (false, .max), (true, 1_000), (true, 100), (false, 100)] {
                    let registry = PagingRegistry(
                        count: count, link: link, last: last, honorsN: honorsN, pageMax: pageMax)
                    let hasLast = last == .honored || last == .inclusive
                    // A short page, no link and no way to go on: no client can tell this from a whole listing.
                    if link == .none, !hasLast, pageMax == 100, count > 100 { continue }
                    let names = try registry.list().names
                    let isWhole = names == Array(PagingRegistry.names.prefix(count))
                    #expect(isWhole || names == nil, "\(registry)")
                    if hasLast || link == .opaque || (pageMax == .max && (!honorsN || count % 1_000 != 0)) {
                        #expect(isWhole, "\(registry)")
                    }
                }
            }
        }
    }

    @Test func `fails when a full page can't be continued`() throws {
        for last in [PagingRegistry.Last.ignored, .rejected] {
            #expect(try PagingRegistry(count: 1_200, link: .none, last: last, pageMax: 1_000).list().names == nil)
        }
    }

    @Test(arguments: [(7, 1), (999, 1), (1_234, 2), (2_345, 3), (100, 2)])
    func `makes one request for a page, and one more after a round one`(count: Int, requestCount: Int) throws {
        #expect(try PagingRegistry(count: count).list().requestCount == requestCount)
    }

    @Test(.tags(.io), arguments: [Reply.answer(404), .json(200, #"{"errors":[]}"#), .answer(200, [:], [60])])
    func `never takes a failed later page for a missing repository`(later: Reply) async throws {
        try await ScriptedServer.run({ request, _ in
            request.target.hasSuffix("?n=1000")
                ? .json(200, #"{"tags":["a"]}"#, ["Link": "<?last=a>; rel=next"]) : later
        }) { server in
            try await withClient { client in
                let error = try await registryError {
                    _ = try await client.tags(of: RepositoryName("\(server.host)/app"))
                }
                #expect(error?.kind == .unusable && error?.status == nil)
                #expect(error?.description.contains("incomplete after 1 tags") == true)
            }
        }
    }

    @Test(
        arguments: [
            (#"</a?b=1>; rel="next""#, "/a?b=1"), ("<a>;rel=next", "a"), (#"<a,b>; REL = "last Next""#, "a,b"),
            (#"<a>; rel="prev", <b>; title="x,y;z"; rel="next""#, "b"), (#"https://h/a; rel="next""#, "https://h/a"),
            (#"<a>; rel="next-archive""#, nil), (#"<a>; title="rel=next""#, nil), ("<a", nil), ("", nil),
        ] as [(String, String?)])
    func `reads Link`(header: String, expected: String?) { #expect(LinkHeader.next(in: [header]) == expected) }
}
