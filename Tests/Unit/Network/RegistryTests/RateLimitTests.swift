// Reading a rate limit's reset from headers, and the delays until it.
import HTTPTypes
import Testing

@testable import Registry

private func limit(_ headers: [String: String], firstDelay: Duration? = nil) -> RateLimit {
    let fields = headers.compactMap { name, value in HTTPField.Name(name).map { HTTPField(name: $0, value: value) } }
    return RateLimit("limit", HTTPFields(fields), now: 1_700_000_000_000, firstDelay: firstDelay)
}

private func delays(_ limit: RateLimit, timeout: Int) -> [Duration] {
    var plan = RateLimitPlan()
    return (0..<20).compactMap { _ in plan.delay(for: limit, timeout: .seconds(timeout), jitter: 1) }
}

@Suite struct `Rate limits` {
    @Test(arguments: [
        ["Retry-After": "40"], ["Retry-After": "1700000040"], ["X-Retry-After": "1700000040"],
        ["X-RateLimit-Remaining": "0", "X-RateLimit-Reset": "1700000040"],
        ["RateLimit-Remaining": "0;w=21600", "RateLimit-Reset": "40"],
    ])
    func `name their reset`(headers: [String: String]) { #expect(limit(headers).secondsToReset == 40) }

    @Test(arguments: [
        ["X-RateLimit-Remaining": "7", "X-RateLimit-Reset": "1700000040"], ["Retry-After": "-1"],
        ["X-RateLimit-Remaining": "0", "X-RateLimit-Reset": "9223372036854775807"],
    ])
    func `name no reset`(headers: [String: String]) { #expect(limit(headers).secondsToReset == nil) }

    @Test func `double a prescribed delay`() {
        #expect(delays(limit([:], firstDelay: .seconds(60)), timeout: 500).map(\.components.seconds) == [60, 120, 240])
    }

    @Test func `with a reset in the past time out`() {
        #expect(delays(limit(["Retry-After": "1600000000"]), timeout: 2) == [.milliseconds(500), .seconds(1)])
    }
}
