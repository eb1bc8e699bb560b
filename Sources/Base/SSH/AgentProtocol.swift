// The part of the ssh-agent protocol that steps and nodes may use (draft-ietf-sshm-ssh-agent, OpenSSH's PROTOCOL.agent).

/// Messages are without their length prefix: the first byte is the type.
///
/// A *request* is one message after the `session-bind` messages that its connection has sent so far. It carries all the state
/// of that connection, so each can go to the agent on a connection of its own.
package enum AgentProtocol {
    /// OpenSSH's limit.
    package static let messageBytesMax = 256 << 10
    /// OpenSSH's limit for one connection.
    package static let bindingsMax = 16

    package static let failure: [UInt8] = [5]
    static let success: [UInt8] = [6]
    private static let listIdentities: UInt8 = 11
    private static let noIdentities: [UInt8] = [12, 0, 0, 0, 0]
    private static let sign: UInt8 = 13
    private static let bindingPrefix = [27] + framed(Array("session-bind@openssh.com".utf8))

    /// Without bindings an agent does not sign with keys that `ssh-add -h` limits to some hosts.
    static func isBinding(_ message: [UInt8]) -> Bool { message.starts(with: bindingPrefix) }

    /// Listing, signing and binding only: nothing that adds, removes or locks keys.
    package static func allows(_ request: [[UInt8]]) -> Bool {
        guard let last = request.last, request.count <= bindingsMax + 1,
            request.reduce(0, { $0 + $1.count }) <= messageBytesMax, request.dropLast().allSatisfy(isBinding)
        else { return false }
        return last == [listIdentities] || last.first == sign || isBinding(last)
    }

    /// What an agent without keys replies.
    static func replyWithoutKeys(to request: [[UInt8]]) -> [UInt8] {
        request.last == [listIdentities] ? noIdentities : failure
    }

    package static func framed(_ message: [UInt8]) -> [UInt8] {
        [24, 16, 8, 0].map { UInt8(truncatingIfNeeded: message.count >> $0) } + message
    }
}

/// A key that can't be loaded, or an agent that can't be reached. It never holds a passphrase.
package struct SSHAgentError: Error, Equatable, CustomStringConvertible {
    package let description: String

    package init(_ description: String) { self.description = description }
}
