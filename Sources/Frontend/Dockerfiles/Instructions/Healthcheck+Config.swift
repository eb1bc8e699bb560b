// A parsed HEALTHCHECK as a member of an image's config.
package import Images

extension Images.Healthcheck {
    package init(_ check: Dockerfiles.Healthcheck) {
        self.init(test: check.test)
        interval = check.interval
        timeout = check.timeout
        startPeriod = check.startPeriod
        startInterval = check.startInterval
        retries = Int64(check.retries)
    }
}
