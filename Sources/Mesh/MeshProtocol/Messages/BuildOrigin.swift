// What the record of a build says of the buildx command that asked a server for it.

package import RPC

package struct BuildOrigin: Hashable, Sendable {
    /// Of `tags`, and of `links`. Nodes keep all summaries in memory.
    private static let listMax = 8
    private static let textBytesMax = 256

    /// The name of the caller's certificate, spelled as `BuildSummary.owner`; empty for the server's own user.
    package var caller = ""
    /// Random, and equal for the targets of one command.
    package var command = ""
    /// Unix milliseconds on the server's clock.
    package var commandStartedAt: Int64 = 0
    package var target = ""
    package var tags: [String] = []
    /// The git repository.
    package var source = ""
    /// The client's name for the build, and its names for the linked targets.
    package var ref = ""
    package var links: [String] = []

    package init() {}
}

extension BuildOrigin: Message {
    package func write(to fields: inout FieldWriter) {
        for (tag, text) in zip(1..., [caller, command, target, source, ref]) { fields.text(tag, Self.cut(text)) }
        fields.count(6, commandStartedAt)
        fields.texts(7, tags.prefix(Self.listMax).map(Self.cut))
        fields.texts(8, links.prefix(Self.listMax).map(Self.cut))
    }

    package init(from fields: inout FieldReader) throws(MessageError) {
        func text(_ tag: Int, _ name: String) throws(MessageError) -> String {
            try fields.text(tag, name, max: Self.textBytesMax)
        }
        caller = try text(1, "caller")
        command = try text(2, "command")
        target = try text(3, "target")
        source = try text(4, "source")
        ref = try text(5, "ref")
        commandStartedAt = try fields.count(6, "commandStartedAt")
        tags = try fields.texts(7, "tags", max: Self.listMax).map(Self.cut)
        links = try fields.texts(8, "links", max: Self.listMax).map(Self.cut)
    }

    private static func cut(_ text: String) -> String { text.cut(toBytes: textBytesMax) }
}
