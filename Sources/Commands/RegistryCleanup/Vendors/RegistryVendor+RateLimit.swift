// How each vendor's API says that a rate limit is exceeded.
import HTTPClient
import HTTPTypes
import Registry

extension RegistryVendor {
    /// - Parameter now: Unix milliseconds.
    func rateLimit(in response: APIResponse, now: Int64) -> RateLimit? {
        let status = response.status
        let headers = response.headers
        func says(_ text: String) -> Bool {
            String(decoding: response.body, as: UTF8.self).lowercased().contains(text)
        }
        switch (self, status) {
        case (.github, 403), (.github, 429):
            if RateLimit.isQuotaUsed(headers) { return RateLimit("primary rate limit", headers, now: now) }
            guard status == 429 || headers.contains(.retryAfter) || says("rate limit") else { return nil }
            // GitHub's manual asks for a minute at first, and may ban a client that retries sooner.
            return RateLimit("secondary rate limit", headers, now: now, firstDelay: .seconds(60))
        case (.ecr, 400) where says("throttlingexception"), (_, 429): return RateLimit("rate limit", headers, now: now)
        default: return nil
        }
    }
}
