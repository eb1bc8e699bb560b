// Defines what stands for the files of an import in a stage's digest and in its input record.
package import Digests
package import Images

/// The checksum has two parts: werf's goes into the stage's digest, and the exact one into its input record.
package struct ImportChecksum: Hashable, Sendable {
    /// werf's MD5 over paths and contents.
    package let werf: String
    /// Also covers modes, owners, kinds and empty directories. Nil when only werf has looked at these files.
    package let exact: BlobDigest?

    package init(werf: String, exact: BlobDigest?) {
        self.werf = werf
        self.exact = exact
    }
}

/// This is an import as its `import-metadata-` tag identifies it.
package struct ImportSource: Hashable, Sendable {
    /// `REPO:TAG` of a stage, or an external reference.
    package let image: String
    /// The label `source-stage-id`: `DIGEST-TIMESTAMP` or `external-image:NAME`.
    package let stageID: String
    /// werf's importSourceID.
    package let id: String
    package let selection: ImportSelection
    /// Chooses from the index of an external image.
    package let platform: Platform

    package init(image: String, stageID: String, id: String, selection: ImportSelection, platform: Platform) {
        self.image = image
        self.stageID = stageID
        self.id = id
        self.selection = selection
        self.platform = platform
    }
}

/// This is a build's source of import checksums, which may be cached or computed from the files.
package protocol ImportChecksums: Sendable {
    func checksum(of source: ImportSource) async throws -> ImportChecksum
}
