// When an issuer is asked for its keys, and how long old ones count.
import Testing

@testable import OIDC

@Suite struct `The keys of an issuer` {
    @Test func `are fetched when they are old or one is unknown, but not at any rate`() throws {
        var cache = KeyCache()
        #expect(cache.fetchDelay(for: "RS256", now: .zero) == .zero)
        cache.record(try keySet(), now: .zero)
        #expect(cache.fetchDelay(for: "RS256", now: .seconds(299)) == nil)
        #expect(cache.fetchDelay(for: "RS256", now: .seconds(300)) == .zero)
        #expect(cache.fetchDelay(for: "new", now: .seconds(1)) == .seconds(2))
        cache.record(try keySet(replacing: "RS256", with: "new"), now: .seconds(3))
        #expect(cache.fetchDelay(for: "new", now: .seconds(3)) == nil)
        #expect(try cache.keys(for: "RS256", now: .seconds(3)).keys(for: "RS256").isEmpty)
    }

    @Test func `outlast its outage for an hour`() throws {
        var cache = KeyCache()
        cache.record(try keySet(), now: .zero)
        cache.record(nil, now: .seconds(400))
        #expect(cache.fetchDelay(for: "RS256", now: .seconds(459)) == nil)
        #expect(cache.fetchDelay(for: "RS256", now: .seconds(460)) == .zero)
        #expect(try cache.keys(for: "RS256", now: .seconds(3_599)).keys(for: "RS256").count == 1)
        for (key, seconds) in [("RS256", 3_600), ("new", 401)] {
            let error = #expect(throws: LoginRefusal.self) { try cache.keys(for: key, now: .seconds(seconds)) }
            #expect(error?.isTransient == true)
        }
    }
}
