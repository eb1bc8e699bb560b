// The keys under which a Docker build shares its durations with jobs in other directories.
import Testing

@testable import Solver

@Suite struct `A duration's key` {
    @Test(arguments: [
        "run %/RUN1", "image %", "memory of run %/stage/run/RUN2", "emulated run % [linux/arm64]/RUN1 as 1f",
    ])
    func `has only the image's name replaced`(key: String) {
        for name in ["shop", "run", "of"] {
            #expect(
                DurationKey.renamed(key.replacing("%", with: name), from: name, to: "*")
                    == key.replacing("%", with: "*"))
        }
    }
}
