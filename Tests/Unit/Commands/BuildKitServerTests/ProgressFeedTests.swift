// What buildx is told of a build's events.
import Digests
import GRPC
import Reports
import Stages
import Testing

@testable import BuildKitServer

@Suite struct `Progress feeds` {
    /// Any message, by field number.
    struct Fields: ProtoMessage {
        var all: [ProtoField] = []

        mutating func take(_ field: ProtoField) { all.append(field) }

        func text(_ tag: UInt64) -> String { (try? all.last { $0.tag == tag }?.text()) ?? "" }
        func number(_ tag: UInt64) -> Int64 { (try? all.last { $0.tag == tag }?.number()) ?? 0 }
        func messages(_ tag: UInt64) -> [Fields] { all.filter { $0.tag == tag }.compactMap { try? $0.message() } }

        /// Milliseconds.
        func time(_ tag: UInt64) -> String {
            messages(tag).first.map { "\($0.number(1) * 1000 + $0.number(2) / 1_000_000)" } ?? ""
        }
    }

    static let make = StageTitle(
        image: "app", name: "RUN1", text: "RUN make", place: "Dockerfile:12:1", position: "build 3/3")
    static let copy = StageTitle(
        image: "app [linux/arm64]", name: "COPY2", text: "COPY a\n b", place: "Dockerfile:3", position: "build 2/3")

    var feed = ProgressFeed(ref: "one")

    func rows(_ response: [UInt8]?) -> [String] {
        guard let response else { return [] }
        guard let fields = Fields(response[...]), !response.isEmpty else { return ["malformed"] }
        let vertexes = fields.messages(1).map { vertex in
            [vertex.text(3), "\(vertex.time(5))-\(vertex.time(6))", vertex.number(4) == 1 ? "CACHED" : vertex.text(7)]
                .filter { !$0.isEmpty }.joined(separator: " | ")
        }
        let statuses = fields.messages(2).map { status in
            "\(status.text(1).prefix(13)) \(status.number(4))/\(status.number(5)) \(status.time(7))-\(status.time(8))"
        }
        return vertexes + statuses + fields.messages(3).map { "\($0.number(3))> \($0.text(4))" }
    }

    mutating func step(_ event: BuildEvent, at milliseconds: Int64) -> [String] {
        rows(feed.step(event, now: milliseconds * 1_000_000))
    }

    /// All rows of events that come a second apart, the first at 1000 ms.
    mutating func run(_ events: BuildEvent...) -> [String] {
        events.enumerated().flatMap { step($1, at: Int64($0 + 1) * 1000) }
    }

    @Test mutating func `show a step with its node and its log`() {
        let rows = run(
            .assigned(Self.make, StageAssignment(kind: .run, node: 2, nodeName: "n2", digest: nil)),
            .stageStarted(Self.make), .stageOutput(Self.make, line: "out", isError: false),
            .stageOutput(Self.make, line: "err", isError: true), .stageProgress(Self.make, line: "1%"),
            .stageProgress(Self.make, line: "2%"), .stageRan(Self.make, duration: .seconds(1), layerByteCount: nil))
        let name = "[build 3/3 on n2] RUN make"
        #expect(rows == ["\(name) | 2000-", "1> out\n", "2> err\n", "1> 1%\n", "\(name) | 2000-7000"])
    }

    @Test mutating func `show a cached step once, and date a step without a start`() {
        let rows = run(
            .stepSkipped(Self.copy), .stepRemembered(Self.copy),
            .stageRan(Self.make, duration: .milliseconds(250), layerByteCount: nil))
        #expect(
            rows == [
                "[linux/arm64 build 2/3] COPY a b | 1000-1000 | CACHED", "[build 3/3] RUN make | 2750-3000",
            ])
    }

    @Test mutating func `blame the failed step, and cancel the rest`() {
        _ = feed.begin("own", now: 0)
        let rows = run(
            .stageStarted(Self.make), .stageStopped(Self.make), .stageStarted(Self.make),
            .stageFailed(Self.make, message: "exit code 2"), .stageFailed(Self.copy, message: "later"))
        let states = ["1000-", "1000-2000 | context canceled", "3000-", "3000-4000 | exit code 2"]
        #expect(Array(rows.prefix(4)) == states.map { "[build 3/3] RUN make | " + $0 })
        #expect(feed.failedPlace == "Dockerfile:12:1")
        let last = [feed.finish(error: "failed", now: 9_000_000), feed.finish(error: nil, now: 9_000_000)]
        #expect(last.flatMap(self.rows) == ["own | 0-9 | context canceled"])
    }

    @Test mutating func `complete the server's own vertex with its last count`() {
        let responses = [
            feed.begin("load", now: 0), feed.transferred(5, in: "load", now: 1_000_000),
            feed.transferred(9, in: "load", now: 2_000_000), feed.log("hi", in: "load", now: 2_000_000),
            feed.finish(error: "no space", now: 3_000_000), feed.end("load", error: nil, now: 4_000_000),
        ]
        #expect(
            responses.flatMap(rows) == [
                "load | 0-", "transferring: 5/0 1-", "1> hi\n", "load | 0-3 | no space", "transferring: 9/0 1-3",
            ])
    }

    @Test mutating func `count bytes at a limited rate`() {
        let transfer = Transfer(.pull, subject: "alpine", blob: BlobDigest(of: []))
        let rows = [(1, 0), (2, 99), (3, 100), (4, 101)].flatMap { count, time in
            step(.transferred(transfer, byteCount: count, total: 4), at: time)
        }
        let (name, blob) = ("[internal] pull layers: alpine", "sha256:e3b0c4")
        #expect(rows == ["\(name) | 0-", "\(blob) 1/4 0-", "\(blob) 3/4 0-", "\(name) | 0-101", "\(blob) 4/4 0-101"])
    }

    @Test mutating func `show warnings and the link as names`() {
        let rows = run(.warning("a\nb"), .warning("a\nb"), .detail("x"), .recording(id: "1", link: "https://n/1"))
        #expect(rows == ["WARNING: a b | 1000-1000", "Mesh build: https://n/1 | 4000-4000"])
    }

    @Test func `give digests that differ between vertexes and refs, but one to a warning that all targets have`() {
        let digests = ["one", "two"].flatMap { ref in
            var feed = ProgressFeed(ref: ref)
            let response = feed.begin("a", now: 0) + feed.begin("b", now: 0) + (feed.step(.warning("w"), now: 0) ?? [])
            return Fields(response[...])?.messages(1).compactMap { BlobDigest($0.text(1)) } ?? []
        }
        #expect(digests.count == 6 && Set(digests).count == 5)
        #expect(digests.dropFirst(2).first == digests.last)
    }
}
