// A node's disk space, and the bytes that it has served over time.
package import RPC

/// Consecutive periods of equal length.
package struct UsageQuery: Hashable, Sendable {
    /// Unix minutes.
    package let start: UInt32
    package let minutes: UInt16
    package let count: UInt8

    package init(start: UInt32 = 0, minutes: UInt16 = 0, count: UInt8 = 0) {
        self.start = start
        self.minutes = minutes
        self.count = count
    }

    /// Nil for a minute outside of all periods.
    package func period(of minute: Int64) -> Int? {
        let offset = Int(minute) - Int(start)
        return (0..<Int(minutes) * Int(count)).contains(offset) ? offset / Int(minutes) : nil
    }
}

package struct NodeUsage: Hashable, Sendable {
    /// Of the store's file system.
    package let diskBytes: Int64
    package let freeBytes: Int64
    /// For each period of the query.
    package let servedBytes: [Int64]

    package init(diskBytes: Int64, freeBytes: Int64, servedBytes: [Int64]) {
        self.diskBytes = diskBytes
        self.freeBytes = freeBytes
        self.servedBytes = servedBytes
    }
}

extension UsageQuery: Message {
    package func write(to fields: inout FieldWriter) {
        fields.count(1, start)
        fields.count(2, minutes)
        fields.count(3, count)
    }

    package init(from fields: inout FieldReader) throws(MessageError) {
        self.init(
            start: try fields.count(1, "start"), minutes: try fields.count(2, "minutes"),
            count: try fields.count(3, "count"))
    }
}

extension NodeUsage: Message {
    private struct Period: Message {
        let bytes: Int64

        init(_ bytes: Int64) { self.bytes = bytes }
        init(from fields: inout FieldReader) throws(MessageError) { bytes = try fields.count(1, "bytes") }
        func write(to fields: inout FieldWriter) { fields.count(1, bytes) }
    }

    package func write(to fields: inout FieldWriter) {
        fields.count(1, diskBytes)
        fields.count(2, freeBytes)
        fields.messages(3, servedBytes.map(Period.init))
    }

    package init(from fields: inout FieldReader) throws(MessageError) {
        diskBytes = try fields.count(1, "diskBytes")
        freeBytes = try fields.count(2, "freeBytes")
        let periods: [Period] = try fields.messages(3, "served", max: Int(UInt8.max))
        servedBytes = periods.map(\.bytes)
    }
}
