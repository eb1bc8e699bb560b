// How many stages of a build may run at once on this host and on each node.
import Testing

@testable import BuildDriver

@Suite struct `The limit of parallel tasks` {
    private func options(_ limit: Int?, parallel: Bool = true) -> BuildOptions {
        BuildOptions(
            parallel: parallel, parallelTasksLimit: limit, keepGoing: false, checkBuiltImages: false,
            finalImagesOnly: false, publishTimeout: "1m")
    }

    /// On the host, and on a node.
    private func limits(_ limit: Int?, parallel: Bool = true) -> [Int?] {
        let options = options(limit, parallel: parallel)
        return [options.hostLimit, options.nodeLimit]
    }

    @Test func `has a default on this host only`() { #expect(limits(nil) == [5, nil]) }

    @Test(arguments: [1, 5, 9]) func `applies everywhere once it is set`(limit: Int) {
        #expect(limits(limit) == [limit, limit])
    }

    @Test(arguments: [0, -1]) func `can be lifted`(limit: Int) { #expect(limits(limit) == [nil, nil]) }

    @Test func `leaves no fewer slots than the default when it is lifted`() {
        #expect(options(-1).slots >= options(nil).slots)
    }

    @Test(arguments: [nil, 0, 9]) func `is one without parallel builds`(limit: Int?) {
        #expect(limits(limit, parallel: false) == [1, 1])
    }
}
