// What a shell on a node asks of its client's terminal, and the reply.
package import RPC
import Stages

private let chunkBytesMax = 1 << 20

extension TerminalRequest: Message {
    package func write(to fields: inout FieldWriter) {
        switch self {
        case .open(let notice): fields.text(1, present: notice.cut(toBytes: EventQueue.lineBytesMax))
        case .read: fields.group(2) { _ in }
        case .write(let bytes): fields.data(3, present: bytes)
        }
    }

    package init(from fields: inout FieldReader) throws(MessageError) {
        switch try fields.caseTag() {
        case 1: self = .open(notice: try fields.text(1, "open"))
        case 2: self = try fields.group(2, "read") { _ in .read }
        case 3: self = .write(try fields.data(3, "write", max: chunkBytesMax))
        case let tag: throw MessageError("", .unknownCase(tag))
        }
    }
}

extension TerminalReply: Message {
    package func write(to fields: inout FieldWriter) {
        fields.count(1, state.rawValue)
        fields.data(2, input)
        fields.count(3, columns)
        fields.count(4, rows)
        fields.text(5, kind)
    }

    package init(from fields: inout FieldReader) throws(MessageError) {
        self.init(try fields.choice(1, "state"))
        input = try fields.data(2, "input", max: chunkBytesMax)
        columns = try fields.count(3, "columns")
        rows = try fields.count(4, "rows")
        kind = try fields.text(5, "kind")
    }
}
