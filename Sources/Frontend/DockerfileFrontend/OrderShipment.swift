// What an order takes from the project, put together for a node that can't read it.
package import Digests
import Fetching
package import FileTrees
import Git
import GitMappings
package import Solver
package import Stages

/// The files of an order by SHA-256 of their bytes: a git id of SHA-1 is no name to trust between builders.
package struct OrderShipment: Sendable {
    package fileprivate(set) var contexts: [ShippedContext] = []
    package fileprivate(set) var secrets: [ShippedSecret] = []
    /// With the number of a context that has the file. The committed files of a context are of one commit.
    fileprivate var sources: [BlobDigest: (file: ShippedFile, context: Int)] = [:]

    /// Every file once.
    package fileprivate(set) var files: [BlobDigest] = []

    /// Where the bytes of `wanted` come from, as few readings as can be.
    package func readings(of wanted: [BlobDigest]) -> [ShipmentReading] {
        var committed: [Int: (files: [TreeFile], digests: [BlobDigest], contents: any FileContents)] = [:]
        var others: [ShipmentReading] = []
        for digest in wanted {
            guard let (shipped, context) = sources[digest] else { continue }
            switch shipped.source {
            case .committed(let file, let contents):
                committed[context, default: ([], [], contents)].files.append(file)
                committed[context]?.digests.append(digest)
            case .onDisk(let file, let folder):
                others.append(ShipmentReading(digests: [digest], source: .onDisk(file, folder)))
            }
        }
        return committed.sorted { $0.key < $1.key }.map(\.value).map {
            ShipmentReading(digests: $0.digests, source: .committed($0.files, $0.contents))
        } + others
    }

    fileprivate mutating func add(_ shipped: [ShippedFile], in folders: [ContextFolder], as patterns: [String]) {
        contexts.append(ShippedContext(patterns: patterns, entries: shipped.map(\.entry), folders: folders))
        for file in shipped where sources.updateValue((file, contexts.count), forKey: file.entry.digest) == nil {
            files.append(file.entry.digest)
        }
    }
}

/// Files that are read in one go.
package struct ShipmentReading: Sendable {
    fileprivate enum Source: Sendable {
        case committed([TreeFile], any FileContents)
        case onDisk(AddedFiles.File, AddedFiles)
    }

    /// In the order in which they are read.
    package let digests: [BlobDigest]
    fileprivate let source: Source

    /// Blocks its thread.
    package func read(into sink: inout some FileSink) throws {
        switch source {
        case .committed(let files, let contents): try contents.read(files, into: &sink)
        case .onDisk(let file, let folder): try folder.read([file], into: &sink)
        }
    }
}

/// A file of a context, or of the web.
struct ShippedFile: Sendable {
    enum Source: Sendable {
        case committed(TreeFile, any FileContents)
        case onDisk(AddedFiles.File, AddedFiles)
    }

    let entry: ContextEntry
    let source: Source
}

extension ShippedFile {
    init(_ file: TreeFile, at path: PathBytes, digest: ContentDigest, time: Int64, in contents: any FileContents) {
        entry = ContextEntry(
            path: path, kind: file.kind.shipped, digest: digest.blob, objectID: file.isFiltered ? nil : file.id.bytes,
            modified: time)
        source = .committed(file, contents)
    }
}

extension ContextFolder {
    static func sorted(_ times: [PathBytes: Int64]) -> [ContextFolder] {
        times.map { ContextFolder(path: $0.key, modified: $0.value) }.sorted {
            $0.path.lexicographicallyPrecedes($1.path)
        }
    }
}

extension ImageTable {
    /// Everything of the project and of the web that the stage of `order` looks at. Blocks its thread.
    package func shipment(for order: StageOrder) async throws -> OrderShipment {
        var shipment = OrderShipment()
        for patterns in order.work.contextPatterns {
            let (files, folders) =
                try gitContexts.context(patterns)?.shipped(hashes) ?? context(of: order.stage.image).shipped(patterns)
            shipment.add(files, in: folders, as: patterns)
        }
        for remote in order.work.remoteFiles {
            shipment.add(try await shipped(remote, for: order.title), in: [], as: remote.patterns)
        }
        for id in order.work.secretIDs {
            guard let bytes = try secret(id, of: order.stage.image) else { continue }
            shipment.secrets.append(ShippedSecret(id: id, bytes: bytes))
        }
        return shipment
    }

    private func shipped(_ remote: RemoteFile, for title: StageTitle) async throws -> [ShippedFile] {
        let fetched: FetchedFile
        do {
            fetched = try await remotes.file(remote.url, checksum: remote.checksum)
        } catch  where !(error is CancellationError) {
            throw BuildingError("\(title.place): \(error)")
        }
        let folder = AddedFiles(project: fetched.folder, context: "", paths: [""])
        return try folder.files().map { file in
            let entry = ContextEntry(path: file.path, kind: .file, digest: fetched.digest, modified: fetched.modified)
            return ShippedFile(entry: entry, source: .onDisk(file, folder))
        }
    }
}

extension StageWork {
    /// Whether it can't be made without files that the build's own host has.
    package var takesProjectFiles: Bool { !contextPatterns.isEmpty || !remoteFiles.isEmpty }

    /// What is asked of the context, each list once.
    fileprivate var contextPatterns: [[String]] {
        switch self {
        case .copy(let copy):
            (copy.source == .context && !copy.patterns.isEmpty ? [copy.patterns] : [])
                + Set(copy.repositoryContexts).sorted { $0.lexicographicallyPrecedes($1) }
        case .run(let run):
            Set(
                run.mounts.compactMap { mount -> [UInt8]? in
                    guard case .bind(from: .context, let source, _, _) = mount else { return nil }
                    return Array(PathText.relative(source).utf8)
                }
            ).sorted { $0.lexicographicallyPrecedes($1) }.map { [String(decoding: $0, as: UTF8.self)] }
        case .stapel(let stapel):
            Set(stapel.git.map(\.context)).filter { !$0.isEmpty }.sorted { $0.lexicographicallyPrecedes($1) }
        case .config, .base, .makeDirectory, .collect: []
        }
    }

    fileprivate var secretIDs: [String] {
        Set(
            mounts.compactMap { mount in
                if case .secret(let id, _, _, _, _, _, _) = mount { id } else { nil }
            }
        ).sorted()
    }
}
