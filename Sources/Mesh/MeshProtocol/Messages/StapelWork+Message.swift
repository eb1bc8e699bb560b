// The work of a Stapel stage as a message.
package import RPC
package import Stages

extension StapelWork: Message {
    package func write(to fields: inout FieldWriter) {
        fields.texts(1, emptied)
        fields.messages(2, git)
        fields.messages(3, imports)
        fields.message(4, commands)
    }

    package init(from fields: inout FieldReader) throws(MessageError) {
        self.init(
            emptied: try fields.texts(1, "emptied"), git: try fields.messages(2, "git"),
            imports: try fields.messages(3, "imports"), commands: try fields.optionalMessage(4, "commands"))
        for path in emptied { try checkImagePath(path, "emptied") }
    }
}

extension GitFiles: Message {
    package func write(to fields: inout FieldWriter) {
        fields.texts(1, context?.encoded ?? [])
        fields.text(2, directory)
        fields.flag(3, isSingleFile)
        // One field with a NUL after each path: a patch may remove more files than a list can have elements.
        fields.data(4, removed.flatMap { $0 + [0] })
        fields.text(5, owner)
        fields.text(6, group)
        fields.flag(7, isPatch)
        fields.data(8, edited.flatMap { $0 + [0] })
    }

    package init(from fields: inout FieldReader) throws(MessageError) {
        let key = try fields.texts(1, "context")
        self.init(
            context: key.isEmpty ? nil : ContextKey(encoded: key), directory: try fields.imagePath(2, "directory"),
            isSingleFile: try fields.flag(3, "isSingleFile"), removed: try Self.paths(4, "removed", &fields),
            owner: try fields.text(5, "owner"), group: try fields.text(6, "group"))
        isPatch = try fields.flag(7, "isPatch")
        edited = try Self.paths(8, "edited", &fields)
    }

    private static func paths(_ tag: Int, _ name: String, _ fields: inout FieldReader) throws(MessageError) -> [[UInt8]]
    {
        let bytes = try fields.data(tag, name, max: MessageLimits.payloadBytesMax)
        guard bytes.last ?? 0 == 0 else { throw MessageError(name, .invalid("does not end with a NUL byte")) }
        guard bytes.count(where: { $0 == 0 }) <= MessageLimits.entriesMax else {
            throw MessageError(name, .tooMany(max: MessageLimits.entriesMax))
        }
        let paths = bytes.split(separator: 0, omittingEmptySubsequences: false).dropLast().map { Array($0) }
        if let problem = paths.lazy.compactMap(ContextPath.refusal).first {
            throw MessageError(name, .invalid("has a path that \(problem)"))
        }
        return paths
    }
}

extension ImportSelection: Message {
    package func write(to fields: inout FieldWriter) {
        fields.text(1, add)
        fields.texts(2, includes)
        fields.texts(3, excludes)
    }

    package init(from fields: inout FieldReader) throws(MessageError) {
        self.init(
            add: try fields.imagePath(1, "add"), includes: try fields.texts(2, "includes"),
            excludes: try fields.texts(3, "excludes"))
    }
}

extension ImportedFiles: Message {
    package func write(to fields: inout FieldWriter) {
        fields.message(1, source)
        fields.message(2, selection)
        fields.text(3, to)
        fields.text(4, owner)
        fields.text(5, group)
    }

    package init(from fields: inout FieldReader) throws(MessageError) {
        self.init(
            source: try fields.message(1, "source"), selection: try fields.message(2, "selection"),
            to: try fields.imagePath(3, "to"), owner: try fields.text(4, "owner"), group: try fields.text(5, "group"))
    }
}

extension StapelCommands: Message {
    package func write(to fields: inout FieldWriter) {
        fields.text(1, language.rawValue)
        fields.texts(2, items)
        fields.texts(3, environment)
        fields.messages(4, mounts)
        fields.text(5, network.rawValue)
        fields.flag(6, wantsHostNetwork)
        fields.texts(7, keptMountPoints)
        fields.texts(8, proxies)
    }

    package init(from fields: inout FieldReader) throws(MessageError) {
        self.init(
            language: try fields.word(1, "language"), items: try fields.texts(2, "items"),
            environment: try fields.texts(3, "environment"),
            mounts: try fields.messages(4, "mounts"), network: try fields.word(5, "network"),
            wantsHostNetwork: try fields.flag(6, "wantsHostNetwork"))
        keptMountPoints = try fields.texts(7, "keptMountPoints")
        proxies = try RunWork.proxies(from: &fields, at: 8)
    }
}

extension FieldReader {
    fileprivate mutating func imagePath(_ tag: Int, _ name: String) throws(MessageError) -> String {
        let path = try text(tag, name)
        try checkImagePath(path, name)
        return path
    }
}

/// Throws unless the path is absolute and cleaned.
private func checkImagePath(_ path: String, _ name: String) throws(MessageError) {
    guard path.utf8.first == UInt8(ascii: "/") else { throw MessageError(name, .invalid("is not absolute")) }
    guard path != "/", let problem = ContextPath.refusal(of: Array(path.utf8.dropFirst())) else { return }
    throw MessageError(name, .invalid(problem))
}
