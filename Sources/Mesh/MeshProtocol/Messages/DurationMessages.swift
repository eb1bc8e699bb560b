// How clients read and update the step durations that a node keeps for a project.
package import RPC
import Stages

package struct DurationQuery: Hashable, Sendable {
    /// Bytes of an encoded `DurationBook` on a node or in a message: about 20,000 entries.
    package static let bookBytesMax = 1 << 20

    package let partition: String
    package let project: String
    /// An encoded `DurationBook` to add; empty to read the node's.
    package let measured: [UInt8]

    package init(partition: String, project: String, measured: [UInt8] = []) {
        self.partition = partition
        self.project = project
        self.measured = measured
    }
}

package struct DurationAnswer: Hashable, Sendable {
    /// An encoded `DurationBook`; empty after an update, and for an unknown project.
    package let book: [UInt8]

    package init(book: [UInt8] = []) { self.book = book }
}

extension DurationQuery: Message {
    package func write(to fields: inout FieldWriter) {
        fields.text(1, partition)
        fields.text(2, project)
        fields.data(3, measured)
    }

    package init(from fields: inout FieldReader) throws(MessageError) {
        partition = try fields.text(1, "partition", max: CachePartition.bytesMax)
        project = try fields.text(2, "project")
        measured = try fields.data(3, "measured", max: Self.bookBytesMax)
    }
}

extension DurationAnswer: Message {
    package func write(to fields: inout FieldWriter) { fields.data(1, book) }

    package init(from fields: inout FieldReader) throws(MessageError) {
        book = try fields.data(1, "book", max: DurationQuery.bookBytesMax)
    }
}
