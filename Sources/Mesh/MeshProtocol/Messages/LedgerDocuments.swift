// The manifest and config of a published stage, between a build and a voter.
package import Digests
package import RPC

/// A document that the sender lacks, or the receiver has, is empty.
package struct LedgerDocuments: Hashable, Sendable {
    package let id: StageID
    package let manifest: [UInt8]
    package let config: [UInt8]

    package init(id: StageID, manifest: [UInt8] = [], config: [UInt8]) {
        self.id = id
        self.manifest = manifest
        self.config = config
    }
}

extension LedgerDocuments: Message {
    package func write(to fields: inout FieldWriter) {
        fields.message(1, id)
        fields.data(2, manifest)
        fields.data(3, config)
    }

    package init(from fields: inout FieldReader) throws(MessageError) {
        id = try fields.message(1, "id")
        manifest = try fields.data(2, "manifest", max: LedgerLimits.documentBytesMax)
        config = try fields.data(3, "config", max: LedgerLimits.documentBytesMax)
    }
}
