// A step's request to its client's SSH agent, and the reply.
package import RPC

/// One message of the ssh-agent protocol, by OpenSSH's limit.
private let messageBytesMax = 256 << 10

package struct SSHRequest: Message, Hashable {
    /// As in `RunMount.ssh`.
    package let agent: String
    /// As `SSHExchange` takes them.
    package let messages: [[UInt8]]

    package init(agent: String, messages: [[UInt8]]) {
        self.agent = agent
        self.messages = messages
    }

    package func write(to fields: inout FieldWriter) {
        fields.text(1, agent)
        for message in messages { fields.data(2, present: message) }
    }

    package init(from fields: inout FieldReader) throws(MessageError) {
        agent = try fields.text(1, "agent")
        messages = try fields.datas(2, "messages", max: messageBytesMax)
    }
}

package enum SSHReply: Message, Hashable {
    case message([UInt8])
    /// The client's agent failed; another node would fare no better.
    case failed(String)

    package func write(to fields: inout FieldWriter) {
        switch self {
        case .message(let message): fields.data(1, present: message)
        case .failed(let reason): fields.text(2, present: reason)
        }
    }

    package init(from fields: inout FieldReader) throws(MessageError) {
        switch try fields.caseTag() {
        case 1: self = .message(try fields.data(1, "message", max: messageBytesMax))
        case 2: self = .failed(try fields.text(2, "failed"))
        case let tag: throw MessageError("", .unknownCase(tag))
        }
    }
}
