// What is kept of a stage beside its name: read back as it was, or not at all.
import Digests
import Testing

@testable import Publishing

@Suite struct `Summaries of stages` {
    private func digest(_ text: String) -> BlobDigest { BlobDigest(of: Array(text.utf8)) }

    private func summary(
        _ labels: [String: String]? = [:], layers: Int = 0, created: Int64? = nil, boot: String? = nil
    ) -> StageSummary {
        StageSummary(
            manifestDigest: digest("m"), configDigest: digest("c"), createdAt: created, byteCount: 42, labels: labels,
            diffIDs: (0..<layers).map { digest("\($0)") }, boot: boot)
    }

    @Test func `every summary is read as it was written`() {
        for known in [
            summary(), summary(nil),
            summary(["werf": "0123abc", "werf-x": "cafe"], layers: 3, created: -5, boot: "b-o-o-t"),
            summary(["werf": "two\nlines, 100% \r\n", "werf-empty": ""], layers: 1_000),
            summary(["werf": "%0A\n%25 %20"], created: .max), summary(["werf a\n%20": "\u{1F6A2} \u{0}"]),
        ] {
            let isSame = StageSummary(text: known.text) == known
            #expect(isSame, "\(known.labels.debugDescription)")
        }
    }

    @Test func `one without a count of labels leaves them unknown`() {
        let text = """
            manifest \(digest("m").hex)
            config \(digest("c").hex)
            bytes 42
            boot b-o-o-t
            created 7
            layer \(digest("0").hex)
            """
        #expect(StageSummary(text: text) == summary(nil, layers: 1, created: 7, boot: "b-o-o-t"))
    }

    @Test func `labels that are too large are left to the config`() {
        let large = summary(["werf": String(repeating: "a", count: StageSummary.labelBytesMax)])
        #expect(StageSummary(text: large.text) == summary(nil))
    }

    @Test func `a thousand layers fit where summaries are kept`() {
        let largest = summary(["werf": String(repeating: "a", count: StageSummary.labelBytesMax - 12)], layers: 1_000)
        #expect(StageSummary(text: largest.text) == largest && largest.text.utf8.count < 128 << 10)
    }

    @Test(arguments: ["", "sha256:abc", "manifest x\nconfig y\nbytes 1", "nothing", "layer \n", "bytes 1\n\nunknown 2"])
    func `anything else is none`(text: String) {
        #expect(StageSummary(text: text) == nil)
    }

    @Test func `a line that is cut makes none of it`() {
        let text = summary(layers: 2).text
        for count in 1..<64 { #expect(StageSummary(text: String(text.dropLast(count))) == nil, "\(count)") }
    }
}

extension StageSummary {
    fileprivate init?(text: String) { self.init(Array(text.utf8)) }
}
