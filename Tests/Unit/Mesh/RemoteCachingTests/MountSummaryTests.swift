// When restoring a cache mount pays off.
import BlobStore
import Digests
import Testing

@testable import RemoteCaching

@Suite struct `The summary of a cache mount` {
    /// - Parameter runs: by step, its durations.
    private func measured(
        megabytes: Int64 = 50, files: Int64 = 0, _ runs: [String: [Int64]], earlier: MountSummary? = nil, now: Int64 = 0
    ) -> MountSummary {
        var history = CacheMountHistory(directory: Sample.digest("directory"))
        for (step, durations) in runs {
            for duration in durations { history.record(Sample.digest(step), at: 1, duration: duration) }
        }
        var summary = Sample.summary
        summary.measure((bytes: megabytes * 1_000_000, files: files), history.steps, earlier: earlier, now: now)
        return summary
    }

    @Test func `estimates a second for 50 MB and for 10,000 files`() {
        #expect(measured(files: 10_000, [:]).restoreTime == 2_000)
    }

    @Test func `pays off when it is small, or some step saves more`() {
        #expect(measured(megabytes: 12, [:]).paysOff)
        #expect(!measured(megabytes: 13, [:]).paysOff)
        #expect(!measured(["a": [9_000, 8_000]]).paysOff)
        #expect(measured(["a": [9_000, 8_000], "b": [1_101, 100]]).paysOff)
    }

    @Test func `is tried again after a day`() {
        let useless = measured(["a": [9_000, 8_900]])
        #expect(!measured(["a": [9_000]], earlier: useless, now: 86_399).paysOff)
        #expect(measured(["a": [9_000]], earlier: useless, now: 86_400).paysOff)
    }

    @Test(arguments: ["", "1 2 3 4", "1 2 3 4 5 6", "1 2 -3 4 5", "1 2 3 4 9223372036854775807", "1 2 3 4 x"])
    func `is refused with bad numbers, or without its directory`(numbers: String) {
        for text in [numbers, Sample.digest("directory").hex + " " + numbers] {
            #expect(MountSummary(text: text[...]) == nil)
        }
    }
}
