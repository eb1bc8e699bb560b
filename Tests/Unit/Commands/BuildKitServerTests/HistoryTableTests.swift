// Which records a server's history drops when it is full.
import Testing

@testable import BuildKitServer

@Suite struct `A full history` {
    private static let size = HistoryRecord(ref: "0", createdAt: 0).byteCount
    private static let later = HistoryTable.protectedMilliseconds

    private func add(_ refs: [String], of caller: String, at time: Int64, to table: inout HistoryTable) {
        for ref in refs { table.add(HistoryRecord(ref: ref, createdAt: time), of: caller, now: time) }
    }

    @Test func `drops the oldest records of the caller with the most`() {
        var table = HistoryTable(bytesMax: 4 * Self.size)
        add(["a"], of: "quiet", at: 0, to: &table)
        add(["1", "2", "3"], of: "busy", at: 0, to: &table)
        add(["4", "5"], of: "busy", at: Self.later, to: &table)
        #expect(table.records(of: "busy").map(\.ref) == ["5", "4", "3"])
        #expect(table.records(of: "quiet").map(\.ref) == ["a"] && table.record("a", of: "busy") == nil)
    }

    @Test func `keeps a record until its client can have read it, up to a limit`() {
        var table = HistoryTable(bytesMax: Self.size)
        add(["1", "2", "3", "2"], of: "busy", at: 0, to: &table)
        #expect(table.records(of: "busy").map(\.ref) == ["2", "3", "1"])
        add(Array("abcdefghij").map(String.init), of: "busy", at: 0, to: &table)
        #expect(table.records(of: "busy").count == 8)
    }
}
