// The retry limits of registries, in the terms of the HTTP client.
package import HTTPClient

extension RetryPlan {
    init(_ bounds: RegistryBounds) { self.init(attemptsMax: bounds.attemptsMax, waitMax: bounds.retryWaitMax) }
}

extension RegistryConfiguration {
    /// Repeats requests to another API as requests to registries are repeated.
    package var retryPolicy: RetryPolicy {
        RetryPolicy(attemptsMax: bounds.attemptsMax, waitMax: bounds.retryWaitMax, jitter: jitter, sleep: timing.sleep)
    }
}
