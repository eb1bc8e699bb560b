// Context entries on the wire.
import Digests
package import RPC
package import Stages

extension ContextEntry: Message {
    package func write(to fields: inout FieldWriter) {
        fields.data(1, path)
        fields.count(2, kind.rawValue)
        fields.digest(3, digest)
        fields.data(4, present: objectID)
        fields.count(5, present: modified)
        fields.count(6, present: permissions.map(Int64.init))
    }

    package init(from fields: inout FieldReader) throws(MessageError) {
        let path = try fields.data(1, "path", max: ContextPath.bytesMax)
        if let reason = ContextPath.refusal(of: path) { throw MessageError("path", .invalid(reason)) }
        let kind: Kind = try fields.choice(2, "kind")
        let digest = try fields.blobDigest(3, "digest")
        let objectID = try fields.optionalData(4, "objectID", max: 32)
        guard objectID.map({ [20, 32].contains($0.count) }) ?? true else {
            throw MessageError("objectID", .invalid("is not a git object ID"))
        }
        let modified: Int64? = try fields.optionalCount(5, "modified")
        guard (0...Self.modifiedMax).contains(modified ?? 0) else { throw MessageError("modified", .outOfRange) }
        self.init(path: path, kind: kind, digest: digest, objectID: objectID, modified: modified)
        permissions = try fields.permissions(6)
    }
}

extension ContextDirectory: Message {
    package func write(to fields: inout FieldWriter) {
        fields.data(1, path)
        fields.count(2, modified)
        fields.count(3, present: permissions.map(Int64.init))
    }

    /// Without permissions, a path that no entry lies in is never looked up.
    package init(from fields: inout FieldReader) throws(MessageError) {
        let path = try fields.data(1, "path", max: ContextPath.bytesMax)
        let modified: Int64 = try fields.count(2, "modified")
        guard modified <= ContextEntry.modifiedMax else { throw MessageError("modified", .outOfRange) }
        let permissions = try fields.permissions(3)
        if permissions != nil, let reason = ContextPath.refusal(of: path) {
            throw MessageError("path", .invalid(reason))
        }
        self.init(path: path, modified: modified, permissions: permissions)
    }
}

extension ShippedContext: Message {
    package func write(to fields: inout FieldWriter) {
        fields.texts(1, key.encoded)
        fields.messages(2, entries)
        fields.messages(3, folders)
    }

    package init(from fields: inout FieldReader) throws(MessageError) {
        let key = ContextKey(encoded: try fields.texts(1, "patterns"))
        let entries: [ContextEntry] = try fields.messages(2, "entries", max: MessageLimits.entriesMax)
        let folders: [ContextDirectory] = try fields.messages(3, "folders", max: MessageLimits.entriesMax)
        // A file below a link would be written where the link points to.
        if let path = ContextPath.conflict(in: entries.map(\.path)) {
            throw MessageError("entries", .invalid("have a file or link at or above another: \(path)"))
        }
        self.init(key: key, entries: entries, folders: folders)
    }
}

extension FieldReader {
    fileprivate mutating func permissions(_ number: Int) throws(MessageError) -> UInt32? {
        let permissions: UInt32? = try optionalCount(number, "permissions")
        guard permissions ?? 0 <= ContextEntry.permissionsMax else { throw MessageError("permissions", .outOfRange) }
        return permissions
    }
}
