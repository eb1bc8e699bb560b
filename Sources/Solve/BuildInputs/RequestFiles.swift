// What an order takes from the project, put together for a node that can't read it.
package import Digests
package import FileTrees
package import Stages

/// The files of an order by SHA-256 of their bytes: a git id of SHA-1 is no name to trust between builders.
package struct RequestFiles: Sendable {
    package private(set) var contexts: [ShippedContext] = []
    package internal(set) var secrets: [ShippedSecret] = []
    /// With the number of a context that has the file. The files of a context have one `FileContents`.
    private var sources: [BlobDigest: (file: ShippedFile, context: Int)] = [:]

    /// Every file once.
    package private(set) var files: [BlobDigest] = []

    /// Where the bytes of `wanted` come from, as few readings as can be.
    package func readings(of wanted: [BlobDigest]) -> [ShipmentReading] {
        var listed: [Int: (files: [TreeFile], digests: [BlobDigest], contents: any FileContents)] = [:]
        var others: [ShipmentReading] = []
        for digest in wanted {
            guard let (shipped, context) = sources[digest] else { continue }
            switch shipped.source {
            case .listed(let file, let contents):
                listed[context, default: ([], [], contents)].files.append(file)
                listed[context]?.digests.append(digest)
            case .onDisk(let file, let folder):
                others.append(ShipmentReading(digests: [digest], source: .onDisk(file, folder)))
            }
        }
        return listed.sorted { $0.key < $1.key }.map(\.value).map {
            ShipmentReading(digests: $0.digests, source: .listed($0.files, $0.contents))
        } + others
    }

    mutating func add(_ shipped: [ShippedFile], in folders: [ContextDirectory], as key: ContextKey) {
        contexts.append(ShippedContext(key: key, entries: shipped.map(\.entry), folders: folders))
        for file in shipped where sources.updateValue((file, contexts.count), forKey: file.entry.digest) == nil {
            files.append(file.entry.digest)
        }
    }
}

/// Files that are read in one go.
package struct ShipmentReading: Sendable {
    fileprivate enum Source: Sendable {
        case listed([TreeFile], any FileContents)
        case onDisk(AddedFiles.File, AddedFiles)
    }

    /// In the order in which they are read.
    package let digests: [BlobDigest]
    fileprivate let source: Source

    /// Blocks its thread.
    package func read(into sink: inout some FileSink) throws {
        switch source {
        case .listed(let files, let contents): try contents.read(files, into: &sink)
        case .onDisk(let file, let folder): try folder.read([file], into: &sink)
        }
    }
}

extension StageWork {
    /// Whether it can't be made without files that the build's own host has.
    package var takesProjectFiles: Bool { !contextKeys.isEmpty || !remoteFiles.isEmpty }

    /// What it reads of contexts and commits, each once.
    package var contextKeys: [ContextKey] {
        switch self {
        case .copy(let copy): sourceKeys + Set(copy.repositories.map(ContextKey.git)).sorted()
        case .run: Set(sourceKeys).sorted()
        case .stapel(let stapel): Set(stapel.git.compactMap(\.context)).sorted()
        case .config, .base, .makeDirectory, .collect: []
        }
    }

    var secretIDs: [String] {
        Set(
            mounts.compactMap { mount in
                if case .secret(let id, _, _, _, _, _, _) = mount { id } else { nil }
            }
        ).sorted()
    }
}
